package main

import (
	"go/token"
	"go/types"
	"slices"
	"strings"
)

// A merged name is one of these marks, a package's path and the name. As in Go, its first letter
// says whether a program can write it. A type that none can name may move or get another name.
const (
	public = "Public·"
	hidden = "hidden·"
)

// merger copies declarations into one package. A type's package cannot be changed otherwise.
type merger struct {
	into   *types.Package
	module map[string]bool // by path
	named  map[string]*types.Named
	params map[*types.TypeParam]*types.TypeParam
}

// merge returns a package with all that programs can import from a module's packages.
func merge(module []*types.Package) *types.Package {
	m := merger{types.NewPackage("", ""), map[string]bool{}, map[string]*types.Named{}, map[*types.TypeParam]*types.TypeParam{}}
	for _, p := range module {
		m.module[p.Path()] = true
	}
	for _, p := range module {
		for _, name := range p.Scope().Names() {
			if o := p.Scope().Lookup(name); importable(o) {
				m.into.Scope().Insert(m.object(o))
			}
		}
	}
	return m.into
}

func importable(o types.Object) bool {
	return o.Exported() && o.Pkg().Name() != "main" && !slices.Contains(strings.Split(o.Pkg().Path(), "/"), "internal")
}

func mergedName(o types.Object) string {
	mark := hidden
	if importable(o) {
		mark = public
	}
	return mark + o.Pkg().Path() + "." + o.Name()
}

func (m *merger) object(o types.Object) types.Object {
	name, t := mergedName(o), m.copy(o.Type())
	switch o := o.(type) {
	case *types.Const:
		return types.NewConst(token.NoPos, m.into, name, t, o.Val())
	case *types.Func:
		return types.NewFunc(token.NoPos, m.into, name, t.(*types.Signature))
	case *types.TypeName:
		if o.IsAlias() {
			return types.NewTypeName(token.NoPos, m.into, name, m.copy(aliased(o)))
		}
		return t.(*types.Named).Obj()
	}
	return types.NewVar(token.NoPos, m.into, name, t)
}

// aliased is what an alias stands for: the generic type B itself in `type A[T any] = B[T]`.
func aliased(o *types.TypeName) types.Type {
	alias, _ := o.Type().(*types.Alias)
	to, _ := types.Unalias(o.Type()).(*types.Named)
	if alias == nil || to == nil || alias.TypeParams().Len() != to.TypeArgs().Len() {
		return o.Type()
	}
	for p := range alias.TypeParams().TypeParams() {
		if to.TypeArgs().At(p.Index()) != p || !types.Identical(p.Constraint(), to.TypeParams().At(p.Index()).Constraint()) {
			return o.Type()
		}
	}
	return to.Origin()
}

func (m *merger) copy(t types.Type) types.Type {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		return m.defined(t)
	case *types.TypeParam:
		return m.param(t)
	case *types.Signature:
		return m.signature(t, nil)
	case *types.Pointer:
		return types.NewPointer(m.copy(t.Elem()))
	case *types.Slice:
		return types.NewSlice(m.copy(t.Elem()))
	case *types.Array:
		return types.NewArray(m.copy(t.Elem()), t.Len())
	case *types.Chan:
		return types.NewChan(t.Dir(), m.copy(t.Elem()))
	case *types.Map:
		return types.NewMap(m.copy(t.Key()), m.copy(t.Elem()))
	case *types.Struct:
		var fields []*types.Var
		var tags []string
		for i := range t.NumFields() {
			f := t.Field(i)
			fields = append(fields, types.NewField(token.NoPos, m.into, f.Name(), m.copy(f.Type()), f.Embedded()))
			tags = append(tags, t.Tag(i))
		}
		return types.NewStruct(fields, tags)
	case *types.Interface:
		var methods []*types.Func
		for f := range t.ExplicitMethods() {
			methods = append(methods, m.method(f))
		}
		return types.NewInterfaceType(methods, each(slices.Collect(t.EmbeddedTypes()), m.copy))
	default:
		return t
	}
}

// defined leaves the types of other modules as they are.
func (m *merger) defined(t *types.Named) types.Type {
	if p := t.Obj().Pkg(); p == nil || !m.module[p.Path()] {
		return t
	}
	if t.Origin() != t {
		// It fails only if asked to validate.
		instance, _ := types.Instantiate(nil, m.defined(t.Origin()), each(slices.Collect(t.TypeArgs().Types()), m.copy), false)
		return instance
	}
	name := mergedName(t.Obj())
	if known := m.named[name]; known != nil {
		return known
	}
	c := types.NewNamed(types.NewTypeName(token.NoPos, m.into, name, nil), nil, nil)
	m.named[name] = c // its fields and methods may refer to it
	c.SetTypeParams(m.paramList(t.TypeParams()))
	c.SetUnderlying(m.copy(t.Underlying()))
	for f := range t.Methods() {
		c.AddMethod(m.method(f))
	}
	return c
}

func (m *merger) method(f *types.Func) *types.Func {
	var receiver *types.Var
	r := f.Signature().Recv()
	if _, literal := r.Type().(*types.Interface); !literal { // which is being copied, and sets itself
		receiver = m.variable(r)
	}
	return types.NewFunc(token.NoPos, m.into, f.Name(), m.signature(f.Signature(), receiver))
}

func (m *merger) signature(s *types.Signature, receiver *types.Var) *types.Signature {
	tuple := func(t *types.Tuple) *types.Tuple {
		return types.NewTuple(each(slices.Collect(t.Variables()), m.variable)...)
	}
	return types.NewSignatureType(receiver, m.paramList(s.RecvTypeParams()), m.paramList(s.TypeParams()), tuple(s.Params()), tuple(s.Results()), s.Variadic())
}

func (m *merger) variable(v *types.Var) *types.Var {
	return types.NewParam(token.NoPos, m.into, v.Name(), m.copy(v.Type()))
}

func (m *merger) paramList(l *types.TypeParamList) []*types.TypeParam {
	return each(slices.Collect(l.TypeParams()), m.param)
}

func (m *merger) param(p *types.TypeParam) *types.TypeParam {
	if m.params[p] == nil {
		m.params[p] = types.NewTypeParam(types.NewTypeName(token.NoPos, m.into, p.Obj().Name(), nil), nil)
		m.params[p].SetConstraint(m.copy(p.Constraint()))
	}
	return m.params[p]
}

// each replaces the elements of a list.
func each[T any](list []T, replace func(T) T) []T {
	for i := range list {
		list[i] = replace(list[i])
	}
	return list
}
