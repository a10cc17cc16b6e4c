// Operands prepares the mutants that drop one operand of && or ||, for the CI step mutation:
//
//	operands OUTPUT FILE...
//
// It copies the files, which belong to one package, into the directory OUTPUT, with a switch in front of each operand. A test binary that
// is built from the copies therefore contains all mutants, and the environment variable MUTANT selects one by its number. Without that
// variable the copies behave like the originals. They also keep the original line numbers.
//
// The output has one line for each mutant, with its number, its position and the operand.
package main
