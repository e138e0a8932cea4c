package main

import (
	"fmt"
	"hash/fnv"
	"math"
	"reflect"

	"github.com/anishathalye/porcupine"
)

// The outcomes of an operation.
const (
	succeeded = "ok"
	missing   = "missing"  // the object or the source does not exist
	rejected  = "rejected" // a condition did not hold
	unknown   = "unknown"  // the write takes effect at most once, at any time after its start
)

type object struct {
	MD5   string // of the data
	ETag  string
	Label string // user metadata
	Tag   string
}

// An operation is one S3 request with its response.
type operation struct {
	Kind        string
	Client      int
	Begin, End  int64
	Outcome     string
	Key, Source string
	IfMatch     string            `json:"if_match"`
	IfAbsent    bool              `json:"if_absent"`
	Object      object            // the fields that were sent or received
	Listed      map[string]string // the ETag of each key, which is empty if the key was not listed
}

// A bucket is the state of the model. Porcupine backtracks, so a bucket is never modified.
type bucket map[string]object

func (b bucket) without(key string) bucket {
	next := make(bucket, len(b)+1)
	for name, value := range b {
		if name != key {
			next[name] = value
		}
	}
	return next
}

func (b bucket) with(key string, value object) bucket {
	next := b.without(key)
	next[key] = value
	return next
}

func (b bucket) hash() (sum uint64) {
	for key, value := range b {
		hash := fnv.New64a()
		hash.Write([]byte(key + value.ETag + value.Label + value.Tag))
		sum += hash.Sum64()
	}
	return sum
}

// A rule reports whether an operation is possible in a state, and returns the next state.
type rule func(bucket, operation) (bool, bucket)

var rules = map[string]rule{
	"put":       put,
	"multipart": put,
	"delete":    remove,
	"rename":    rename,
	"copy":      finishCopy,
	"self_copy": onObject(copyOntoItself),
	"put_tag":   onObject(putTag),
	"get_tag":   onObject(getTag),
	"get":       onObject(get),
	"list":      list,
}

func (op operation) allows(outcome string) bool {
	return op.Outcome == outcome || op.Outcome == unknown
}

// commit moves to the next state if the conditions of the operation hold.
func commit(b bucket, op operation, next bucket) (bool, bucket) {
	current, exists := b[op.Key]
	switch {
	case op.IfMatch != "" && !exists:
		return op.allows(missing), b
	case op.IfMatch != "" && op.IfMatch != current.ETag, op.IfAbsent && exists:
		return op.allows(rejected), b
	}
	return op.allows(succeeded), next
}

func put(b bucket, op operation) (bool, bucket) {
	return commit(b, op, b.with(op.Key, op.Object))
}

func remove(b bucket, op operation) (bool, bucket) {
	return commit(b, op, b.without(op.Key))
}

func rename(b bucket, op operation) (bool, bucket) {
	source, exists := b[op.Source]
	if !exists {
		return op.allows(missing), b
	}
	return commit(b, op, b.without(op.Source).with(op.Key, source))
}

// onObject creates the rule of an operation that requires an existing object.
func onObject(access func(*object, operation) bool) rule {
	return func(b bucket, op operation) (bool, bucket) {
		current, exists := b[op.Key]
		if !exists {
			return op.allows(missing), b
		}
		isPossible := op.allows(succeeded) && access(&current, op)
		return isPossible, b.with(op.Key, current)
	}
}

func get(current *object, op operation) bool {
	op.Object.Tag = current.Tag // GetObject does not return it
	return op.Object == *current
}

func getTag(current *object, op operation) bool {
	return op.Object.Tag == current.Tag
}

func putTag(current *object, op operation) bool {
	current.Tag = op.Object.Tag
	return true
}

// A copy has one part, so its ETag is the MD5 of the data.
func makeCopy(source *object, op operation) bool {
	source.ETag = source.MD5
	return op.Outcome == unknown || op.Object.ETag == source.ETag
}

func copyOntoItself(current *object, op operation) bool {
	current.Label = op.Object.Label
	return makeCopy(current, op)
}

// S3 has no atomic copy between two keys: a copy reads its source at one moment, and writes its
// target at a later one. Meanwhile, the state holds the source under this name.
func (op operation) buffer() string {
	return fmt.Sprintf("copy %d/%d", op.Client, op.Begin)
}

func startCopy(b bucket, op operation) (bool, bucket) {
	source, exists := b[op.Source]
	if !exists {
		return op.allows(missing), b.with(op.buffer(), object{})
	}
	isPossible := op.allows(succeeded) && makeCopy(&source, op)
	return isPossible, b.with(op.buffer(), source)
}

func finishCopy(b bucket, op operation) (bool, bucket) {
	source, hasStarted := b[op.buffer()]
	next := b.without(op.buffer())
	if source == (object{}) {
		return hasStarted, next
	}
	return true, next.with(op.Key, source)
}

func list(b bucket, op operation) (bool, bucket) {
	for key, etag := range op.Listed {
		if b[key].ETag != etag {
			return false, b
		}
	}
	return true, b
}

// A step is the part of an operation that takes effect at one moment.
type step struct {
	apply rule
	op    operation
}

var model = porcupine.Model{
	Init: func() any { return bucket{} },
	Step: func(state, input, _ any) (bool, any) {
		next := input.(step)
		return next.apply(state.(bucket), next.op)
	},
	Equal:             reflect.DeepEqual,
	Hash:              func(state any) uint64 { return state.(bucket).hash() },
	DescribeOperation: func(input, _ any) string { return fmt.Sprintf("%+v", input.(step).op) },
}

func stepsOf(history []operation) ([]porcupine.Operation, error) {
	var steps []porcupine.Operation
	for _, op := range history {
		if rules[op.Kind] == nil || op.End < op.Begin {
			return nil, fmt.Errorf("invalid operation %+v", op)
		}
		next := porcupine.Operation{ClientId: op.Client, Call: op.Begin, Return: op.End}
		if op.Outcome == unknown {
			// A write that never took effect is ordered after all reads.
			next.Return = math.MaxInt64
		}
		if op.Kind == "copy" {
			next.Input = step{startCopy, op}
			steps = append(steps, next)
		}
		next.Input = step{rules[op.Kind], op}
		steps = append(steps, next)
	}
	return steps, nil
}
