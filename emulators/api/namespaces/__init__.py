"""Groups of related public names, such as `about`, `peek` and `textbook`.

Each module here is one group, which `api.lectures` or `api.suites` exports under the module's name.
Most only re-export what other packages define; `about` is a typical example.
"""
