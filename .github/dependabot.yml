version: 2
updates:
  # One pull request for all modules: most of them import the main one, and must match its versions.
  - package-ecosystem: gomod
    directories: [/, /tools, /e2e/*, /examples/*]
    schedule:
      interval: monthly
    groups:
      go:
        patterns: ["*"]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
