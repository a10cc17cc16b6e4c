# Linters for all code, tests too: `golangci-lint run` in an editor, `.ci/run lint` for the lines that are new. There a finding
# fails. An exception stands here with its reason if it holds everywhere, else as //nolint:name // reason at its line.
version: "2"

run:
  build-tags: [browser]

linters:
  default: none
  enable:
    - bodyclose
    - errcheck
    - errorlint # %w and errors.Is instead of == on wrapped errors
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
      exclude-functions: # these never fail, keep their error for Flush, or fail together with the read or write that follows
        - (*github.com/cespare/xxhash/v2.Digest).Write
        - (*github.com/cespare/xxhash/v2.Digest).WriteString
        - (*bufio.Writer).WriteString
        - (net.Conn).SetDeadline
        - (net.Conn).SetReadDeadline
        - (net.Conn).SetWriteDeadline
        # a stage's test asserts the code that it is about, not those on the way there
        - (*github.com/troupekeeper/troupe/actors/stagetest.Client).Create
        - (*github.com/troupekeeper/troupe/actors/stagetest.Client).Delete
        - (*github.com/troupekeeper/troupe/actors/stagetest.Client).Get
        - (*github.com/troupekeeper/troupe/actors/stagetest.Client).Set
    errorlint:
      comparison: false # a reader's io.EOF is never wrapped
    staticcheck:
      checks: ["all", "-QF*", "-ST*"] # no matters of taste
    revive:
      rules:
        # exported comments are a rule of cmd/tidy, which lets an interface explain its methods
        - name: error-strings
        - name: receiver-naming
        - name: unreachable-code
  exclusions:
    presets:
      - std-error-handling # Close and the like at the end of a read
    rules:
      - text: field _msgpack is unused # a mark that msgpack reads by its name
        linters: [unused]
      - text: SA1019 # what these files are there for: the names that programs outside use
        path: (^cmd/released/|/released(_test)?\.go$)
        linters: [staticcheck]

issues: # all of them, not the first of each kind
  max-issues-per-linter: 0
  max-same-issues: 0

formatters:
  enable:
    - gofmt
