// This program checks with Porcupine whether histories of S3 requests are linearizable.
//
//	porcupine HISTORY.json...
//
// A file has an array of operations on keys that are initially absent. For each file, the program
// prints Ok, Illegal, or Unknown after a timeout. It draws an illegal history in HISTORY.json.html.
// The exit code is 0 if all are Ok, 2 for invalid input, and otherwise 1.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"time"

	"github.com/anishathalye/porcupine"
)

const timeout = 3 * time.Minute

func checkFile(path string) (porcupine.CheckResult, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	var history []operation
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&history); err != nil {
		return "", err
	}
	steps, err := stepsOf(history)
	if err != nil {
		return "", err
	}
	result, details := porcupine.CheckOperationsVerbose(model, steps, timeout)
	if result == porcupine.Illegal {
		err = porcupine.VisualizePath(model, details, path+".html")
	}
	return result, err
}

func main() {
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, "usage: porcupine HISTORY.json...")
		os.Exit(2)
	}
	exitCode := 0
	for _, path := range os.Args[1:] {
		result, err := checkFile(path)
		if err != nil {
			fmt.Fprintf(os.Stderr, "failed to check %s: %v\n", path, err)
			os.Exit(2)
		}
		fmt.Println(result, path)
		if result != porcupine.Ok {
			exitCode = 1
		}
	}
	os.Exit(exitCode)
}
