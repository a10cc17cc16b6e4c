// Package consumercmd implements `troupe consumer`, which operates durable consumers such as the webhook.
package consumercmd
