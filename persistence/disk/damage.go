package disk

import (
	"errors"
	"fmt"
)

// ErrDamaged is what errors.Is finds in every *DamageError.
var ErrDamaged = errors.New("damaged")

// DamageError says that a file does not hold what was once durable in it. Start-up
// stops on it, because going on would lose acknowledged writes without a word.
type DamageError struct {
	File   string // path of the damaged file
	Offset int64  // byte at which the damaged part begins
	What   string // what is wrong there
	Lost   string // what the remedy gives up, if anything
	Remedy string // what a person can do: the command, or the file to bring back
}

// Error names file, offset, fault, what is at stake and the remedy, in one line.
func (e *DamageError) Error() string {
	s := fmt.Sprintf("%s: damaged at byte %d: %s", e.File, e.Offset, e.What)
	if e.Lost != "" {
		s += "; at risk: " + e.Lost
	}
	return s + "; remedy: " + e.Remedy
}

// Is lets errors.Is(err, ErrDamaged) recognise damage of any kind.
func (e *DamageError) Is(target error) bool { return target == ErrDamaged }
