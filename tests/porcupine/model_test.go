package main

import (
	"testing"

	"github.com/anishathalye/porcupine"
)

var (
	first  = object{MD5: "1", ETag: "1"}
	second = object{MD5: "2", ETag: "2"}
	tagged = object{Tag: "t"}

	putFirst   = operation{Kind: "put", Key: "a", Object: first}
	putSecond  = operation{Kind: "put", Key: "a", Object: second}
	getFirst   = operation{Kind: "get", Key: "a", Object: first}
	getSecond  = operation{Kind: "get", Key: "a", Object: second}
	deleteA    = operation{Kind: "delete", Key: "a"}
	tagA       = operation{Kind: "put_tag", Key: "a", Object: tagged}
	getNoTag   = operation{Kind: "get_tag", Key: "a"}
	createB    = operation{Kind: "multipart", Key: "b", Object: second, IfAbsent: true}
	swapFirst  = operation{Kind: "put", Key: "a", Object: second, IfMatch: "1"}
	unanswered = putSecond.ending(unknown)

	// These overlap all later operations.
	selfCopy  = operation{Kind: "self_copy", Key: "a", Object: first, End: 99}
	copyToB   = operation{Kind: "copy", Source: "a", Key: "b", Object: first, End: 99}
	renameToB = operation{Kind: "rename", Source: "a", Key: "b", End: 99}
)

func (op operation) ending(outcome string) operation {
	op.Outcome = outcome
	return op
}

func listing(a, b string) operation {
	return operation{Kind: "list", Listed: map[string]string{"a": a, "b": b}}
}

// expect checks histories whose operations start in the given order, after putFirst.
func expect(t *testing.T, isLegal bool, histories map[string][]operation) {
	for name, history := range histories {
		history = append([]operation{putFirst}, history...)
		for i := range history {
			history[i].Begin = int64(i)
			history[i].End += int64(i)
			if history[i].Outcome == "" {
				history[i].Outcome = succeeded
			}
		}
		steps, err := stepsOf(history)
		if err != nil || porcupine.CheckOperations(model, steps) != isLegal {
			t.Errorf("%s: wrong verdict (error: %v)", name, err)
		}
	}
}

func TestLegalHistories(t *testing.T) {
	expect(t, true, map[string][]operation{
		"a self-copy precedes a put":    {selfCopy, putSecond, getSecond},
		"a delete precedes a self-copy": {selfCopy.ending(missing), deleteA},
		"a copy outlasts its source":    {copyToB, deleteA, listing("", ""), listing("", "1")},
		"a rename":                      {renameToB, listing("1", ""), listing("", "1")},
		"one swap wins":                 {swapFirst, swapFirst.ending(rejected)},
		"an unanswered put is lost":     {unanswered, getFirst},
		"an unanswered put is late":     {unanswered, deleteA, getSecond},
	})
}

func TestIllegalHistories(t *testing.T) {
	expect(t, false, map[string][]operation{
		"a stale read":                  {putSecond, getFirst},
		"a lost object":                 {getFirst.ending(missing)},
		"a self-copy undoes a put":      {selfCopy, putSecond, getFirst},
		"a self-copy undoes a delete":   {selfCopy, deleteA, getFirst},
		"a self-copy undoes a tag":      {selfCopy, tagA, getNoTag},
		"a copy has a stale source":     {putSecond, copyToB},
		"a copy misses its source":      {copyToB.ending(missing)},
		"a rename shows both keys":      {renameToB, listing("1", "1")},
		"a rename shows neither key":    {renameToB, listing("", "")},
		"two creations win":             {createB, createB},
		"two swaps win":                 {swapFirst, swapFirst},
		"a valid swap is rejected":      {swapFirst.ending(rejected)},
		"an unanswered put is repeated": {unanswered, getSecond, deleteA, getSecond},
	})
}
