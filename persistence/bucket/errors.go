package bucket

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
	"github.com/aws/smithy-go"

	"github.com/troupekeeper/troupe/messages/text"

	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/troupekeeper/troupe/messages/textfile"
)

// maxErrorRunes limits the text that a store can put into logs and status reports.
const maxErrorRunes = 400

// storeError is a failed request. It does not wrap the library's error: a truncated response is io.ErrUnexpectedEOF there, which the
// readers of backups would report as damage.
type storeError struct {
	text string
	kind error // fs.ErrNotExist, fs.ErrPermission, errReplaced, the context's error, or nil
}

// Error implements error.
func (e *storeError) Error() string { return e.text }

// Unwrap returns the kind of error, if it has one.
func (e *storeError) Unwrap() error { return e.kind }

// describe converts the library's error for an operation on a URL.
func describe(operation, name string, err error) *storeError {
	s := reason(err)
	for _, variable := range []string{"AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_CONTAINER_AUTHORIZATION_TOKEN"} {
		if secret := textfile.TrimSecret(os.Getenv(variable)); len(secret) >= 8 { // a shorter value would match ordinary words
			s = strings.ReplaceAll(s, secret, "***")
		}
	}
	e := &storeError{text: text.Printable(fmt.Sprintf("%s %s: %.*s", operation, name, maxErrorRunes, s))}
	switch code := errorCode(err); code {
	case "NoSuchKey", "NotFound":
		e.kind = fs.ErrNotExist
	case "AccessDenied", "InvalidObjectState": // the second is for an object in an archive storage class
		e.kind = fs.ErrPermission
	}
	if errors.Is(err, errReplaced) {
		e.kind = errReplaced
	}
	return e
}

// reason returns the store's own error, or else the cause without the library's layers of context.
func reason(err error) string {
	var (
		api       smithy.APIError
		response  *smithyhttp.ResponseError
		request   *url.Error
		operation *smithy.OperationError
	)
	if errors.As(err, &operation) {
		err = operation.Err
	}
	switch text := err.Error(); {
	case errors.As(err, new(*processcreds.ProviderError)):
		return "the credential_process of the AWS profile failed" // the library's text may include the output of the process
	case strings.Contains(text, "get identity: "):
		_, cause, _ := strings.Cut(text, "get identity: ")
		return "no usable AWS credentials (set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, a profile or a role): " + cause
	case errors.As(err, &api) && errors.As(err, &response):
		text = fmt.Sprintf("%s: %s (HTTP %d)", api.ErrorCode(), api.ErrorMessage(), response.HTTPStatusCode())
		region := response.Response.Header.Get("X-Amz-Bucket-Region")
		if region != "" && (response.HTTPStatusCode() == http.StatusMovedPermanently || api.ErrorCode() == "AuthorizationHeaderMalformed") {
			text += "; set AWS_REGION=" + region
		}
		return text
	case errors.As(err, &request) && isTimeout(err):
		return fmt.Sprintf("timed out waiting for the store: %v", request.Err)
	case errors.As(err, &request):
		return request.Err.Error()
	default:
		return text
	}
}

// errorCode returns the code in the store's response, or "" if there is none.
func errorCode(err error) string {
	var api smithy.APIError
	if errors.As(err, &api) && !strings.Contains(err.Error(), "get identity: ") { // that would be the code of a credential provider
		return api.ErrorCode()
	}
	return ""
}

func isForbidden(err error) bool {
	var response *smithyhttp.ResponseError
	return errors.As(err, &response) && response.HTTPStatusCode() == http.StatusForbidden
}
