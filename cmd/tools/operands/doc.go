// Operands prepares mutants that share one test binary, for the CI step mutation:
//
//	operands KIND OUTPUT FILE...
//
// The kind "operands" drops one operand of && or ||. The kind "conditions" replaces one comparison, &&, ||, ++ or --.
//
// The command copies the files, which belong to one package, into the directory OUTPUT, with a switch for each mutant. A test binary that
// is built from the copies therefore contains all mutants, and the environment variable MUTANT selects one by its number. Without that
// variable the copies behave like the originals, but print "reached mutant NUMBER" when they first reach a switch.
//
// The output has one line for each mutant, with its number, its mutator and its position.
package main
