//go:build unix

package diff

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/troupekeeper/troupe/bench/load"
)

var errUnknownFormat = errors.New("the JSON holds no benchmark results")

// Read reads a file that troupe bench wrote. The file may hold several JSON documents, which count as repetitions of the run.
func Read(name string, in io.Reader) (*Run, error) {
	r, err := decode(name, in)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w; specify a file written by `troupe bench SCENARIO --json FILE` or `troupe bench compare`", name, err)
	}
	return r, nil
}

func decode(name string, in io.Reader) (*Run, error) {
	r := &Run{name: name, index: make(map[key]*metric), errors: make(map[string]errorCount)}
	var results []*load.Result
	decoder := json.NewDecoder(in)
	for documents := 0; ; documents++ {
		var document json.RawMessage
		switch err := decoder.Decode(&document); {
		case errors.Is(err, io.EOF) && documents == 0:
			return nil, errors.New("the file is empty")
		case errors.Is(err, io.EOF):
			r.addResults(results)
			return r, r.check()
		case errors.Is(err, io.ErrUnexpectedEOF):
			return nil, errors.New("the JSON is truncated")
		case err != nil:
			return nil, fmt.Errorf("invalid JSON: %w", err)
		}
		more, err := r.addDocument(document)
		if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
			field := strings.TrimLeft(wrong.Field, "0123456789.") // without the index in a list of results
			if field == "" {
				return nil, errUnknownFormat
			}
			return nil, fmt.Errorf("the field %q has an invalid value (%s)", field, wrong.Value)
		}
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(more, func(r *load.Result) bool { return r == nil || r.Scenario == "" }) {
			return nil, errUnknownFormat
		}
		results = append(results, more...)
	}
}

// check rejects a run that has neither metrics nor a warning that explains their absence.
func (r *Run) check() error {
	if len(r.metrics) == 0 && len(r.warnings) == 0 && len(r.failures) == 0 && !r.interrupted {
		return errUnknownFormat
	}
	return nil
}

// addDocument recognizes a document by its fields. It returns the results of scenarios instead of adding them, because repetitions are
// only known when the complete file has been read.
func (r *Run) addDocument(document json.RawMessage) ([]*load.Result, error) {
	if document[0] == '[' {
		return parse[[]*load.Result](document)
	}
	fields, err := parse[map[string]json.RawMessage](document)
	if err != nil {
		return nil, err
	}
	if err := parseAndAdd(document, func(o *load.Outcome) { r.addOutcome(*o) }); err != nil {
		return nil, err
	}
	has := func(name string) bool { return fields[name] != nil }
	switch {
	case has("samples") && has("subjects"):
		return nil, parseAndAdd(document, r.addComparison)
	case has("points") && has("subjects"):
		return nil, parseAndAdd(document, r.addGrowth)
	case has("course") && has("writes"):
		return nil, parseAndAdd(document, r.addFailover)
	case has("seconds_to_first_read"):
		return nil, parseAndAdd(document, r.addStartup)
	case has("goal") && has("steps"):
		return nil, parseAndAdd(document, r.addSearch)
	case has("result"):
		document = fields["result"]
	case has("failures") && !has("scenario"): // The run failed before it had a report.
		return nil, nil
	case !has("scenario"):
		return nil, errUnknownFormat
	}
	result, err := parse[*load.Result](document)
	return []*load.Result{result}, err
}

func parse[T any](document json.RawMessage) (T, error) {
	var v T
	err := json.Unmarshal(document, &v)
	return v, err
}

func parseAndAdd[T any](document json.RawMessage, add func(*T)) error {
	v, err := parse[T](document)
	if err == nil {
		add(&v)
	}
	return err
}
