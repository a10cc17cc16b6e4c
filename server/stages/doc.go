// Package stages contains the built-in stages: the rate limit, the audit log, the change feed, schema validation, the webhook and admission
// control. They use the same API as user-written stages, and run only if the key "stages" lists them.
package stages
