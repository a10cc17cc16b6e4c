// Package consumer implements `troupe consumer`, which operates durable consumers such as the webhook.
package consumer
