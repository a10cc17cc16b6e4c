package custom

// CustomStage is low-level server plumbing. It is an alias of Spec. It is kept so that the embedded field of Active is still named
// CustomStage.
//
// Deprecated: use Spec.
type CustomStage = Spec
