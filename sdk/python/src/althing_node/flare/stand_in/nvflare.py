"""What `import nvflare` finds first. It is a file on `sys.path`, so that spawned data loaders find it too."""

from althing_node.flare.names import install

install()
