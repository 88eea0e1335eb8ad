// Package docs holds the manual. Its tests keep links, pictures, recipes and the README's table of
// pages in order. It has no code, and nothing imports it.
package docs
