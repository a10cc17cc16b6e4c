# Linters for all code, including tests. `golangci-lint run` checks every line; `.ci/run lint` checks only new lines and fails on any
# finding. Put an exception here, with its reason, if it applies everywhere. Otherwise add //nolint:name // reason to the line.
version: "2"

run:
  build-tags: [browser, chart, full, haproxy]

linters:
  default: none
  enable:
    - bodyclose
    - errcheck
    - errorlint # requires %w for wrapping errors, and errors.As instead of type assertions
    - govet
    - ineffassign
    - misspell
    - nilerr
    - revive
    - staticcheck
    - unconvert
    - unused
    - wastedassign
  settings:
    errcheck:
      exclude-functions: # these never fail, or their error is reported by Flush or by the next read or write
        - (*github.com/cespare/xxhash/v2.Digest).Write
        - (*github.com/cespare/xxhash/v2.Digest).WriteString
        - (*bufio.Writer).WriteString
        - (net.Conn).SetDeadline
        - (net.Conn).SetReadDeadline
        - (net.Conn).SetWriteDeadline
        # a stage's test checks the result code of the request under test, not those of its setup requests
        - (*github.com/troupekeeper/troupe/actors/stagetest.Client).Create
        - (*github.com/troupekeeper/troupe/actors/stagetest.Client).Delete
        - (*github.com/troupekeeper/troupe/actors/stagetest.Client).Get
        - (*github.com/troupekeeper/troupe/actors/stagetest.Client).Set
    errorlint:
      comparison: false # allows err == io.EOF, which readers never wrap
    staticcheck:
      checks: ["all", "-QF*", "-ST*"] # omits quick fixes and style checks
    revive:
      rules:
        # cmd/tools/tidy checks doc comments instead, because it accepts a method that is documented in its interface
        - name: error-strings
        - name: receiver-naming
        - name: unreachable-code
  exclusions:
    presets:
      - std-error-handling # unchecked errors from Close, Flush, printing and similar calls
    rules:
      - text: field _msgpack is unused # a marker field that msgpack finds by name
        linters: [unused]

issues: # report all findings, without a limit
  max-issues-per-linter: 0
  max-same-issues: 0

formatters:
  enable:
    - gofmt
