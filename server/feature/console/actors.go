package console

// actors returns the status.Actors of this server, or of the member in the parameter "member".
func (s *Service) actors(r *Request) (any, error) {
	actors, err := s.status.ActorsOf(r.Context(), r.URL.Query().Get("member"))
	if err != nil {
		return nil, badRequest("%w", err)
	}
	return actors, nil
}
