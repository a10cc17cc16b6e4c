// Api prints the public Go API of the module in the current directory, or in the directory that its argument names. It prints one sorted
// line for each importable package and for each exported name, field and method. Its test compares the output with testdata/api.txt, so
// that every change of the API is a reviewed line.
//
// A type that programs can reach but not import, such as the target of an alias in an internal package, is listed under the package that
// declares it. The output is the same on every machine: it describes linux/amd64, and omits parameter names and the values of constants.
package main
