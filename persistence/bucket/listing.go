package bucket

import (
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"io"
	"net/http"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go/middleware"
	smithyhttp "github.com/aws/smithy-go/transport/http"
)

// maxPrologBytes limits the search for the root element of a listing.
const maxPrologBytes = 64 << 10

var errNoListing = errors.New("the response is not a listing: check that AWS_ENDPOINT_URL is the address of the store's S3 API")

// requireListing is the option for requests that list objects. Without it, the library parses almost any successful response as a listing
// without entries.
func requireListing(o *s3.Options) {
	o.APIOptions = append(o.APIOptions, func(stack *middleware.Stack) error {
		return stack.Deserialize.Add(middleware.DeserializeMiddlewareFunc("RequireListing", checkListing), middleware.After)
	})
}

// checkListing rejects a successful response whose root element is not that of a listing.
func checkListing(
	ctx context.Context, in middleware.DeserializeInput, next middleware.DeserializeHandler,
) (middleware.DeserializeOutput, middleware.Metadata, error) {
	out, metadata, err := next.HandleDeserialize(ctx, in)
	response, ok := out.RawResponse.(*smithyhttp.Response)
	if err != nil || !ok || response.StatusCode >= http.StatusMultipleChoices {
		return out, metadata, err
	}
	prolog, err := io.ReadAll(io.LimitReader(response.Body, maxPrologBytes))
	if err == nil && rootElement(prolog) != "ListBucketResult" {
		err = errNoListing
	}
	response.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(prolog), response.Body), response.Body}
	return out, metadata, err
}

// rootElement returns the name of the first element of an XML document, or "" if there is none.
func rootElement(document []byte) string {
	decoder := xml.NewDecoder(bytes.NewReader(document))
	for {
		token, err := decoder.Token()
		if err != nil {
			return ""
		}
		if start, ok := token.(xml.StartElement); ok {
			return start.Name.Local
		}
	}
}
