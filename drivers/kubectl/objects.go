package kubectl

// List is what `kubectl get` prints for several objects.
type List[T any] struct{ Items []T }

// Meta is the part of an object's metadata that Soak reads.
type Meta struct {
	Name, Namespace, UID string
	Labels, Annotations  map[string]string
	DeletionTimestamp    string // not empty while the object is being deleted
	OwnerReferences      []struct {
		Kind, Name string
		Controller bool
	}
}
