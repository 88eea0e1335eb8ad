// soak app on other people's frameworks. A module of its own, because it needs Python, Java and Maven.
module soakapps

go 1.26.0
