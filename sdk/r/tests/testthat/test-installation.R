# Returns a folder that stands for / until the calling test ends.
local_machine <- function(test = parent.frame()) {
  root <- withr::local_tempdir(.local_envir = test)
  withr::local_envvar(
    HOME = file.path(root, "home"), ALTHING_SYSTEM_ROOT = root, ALTHING_DATA_DIR = NA, ALTHING_COMMAND = NA,
    ALTHING_URL = NA, ALTHING_SOCKET = NA, ALTHING_TOKEN_FILE = NA, .local_envir = test
  )
  root
}

create_file <- function(root, name) {
  path <- file.path(root, name)
  dir.create(dirname(path), recursive = TRUE, showWarnings = FALSE)
  file.create(path)
  Sys.chmod(path, "755")
  path
}

test_that("the command is found outside PATH", {
  root <- local_machine()
  withr::local_envvar(PATH = file.path(root, "path"))
  find <- function(origin = NULL) find_command(origin, "~/.local/bin")
  expect_identical(find(), "'althing'")
  usual <- create_file(root, "home/.local/bin/althing")
  expect_identical(find(), shQuote(usual))

  unpacked <- create_file(root, "an archive/bin/althing")
  expect_null(describe_origin(root))
  origin <- describe_origin(file.path(root, "an archive/sdk/r"))
  expect_identical(find(origin), shQuote(unpacked))
  expect_identical(find(list(path = unpacked, owner = origin$owner + 1L)), shQuote(usual))

  on_path <- create_file(root, "path/althing")
  expect_identical(find(origin), shQuote(on_path))
  withr::local_envvar(ALTHING_COMMAND = "node program.mjs")
  expect_identical(find(origin), "node program.mjs")
})

test_that("the system service is used if it is open, and explained if it is not", {
  root <- local_machine()
  expect_error(althing_connect(), "run `althing setup`", class = "node.no_token")
  dir.create(file.path(root, "var/lib/althing"), recursive = TRUE)
  expect_error(althing_connect(), "sudo althing setup")

  # An ordinary user sees no more than this of a service that is set up.
  create_file(root, "etc/althing/passphrase")
  expect_error(althing_connect(), "rpc: .*token create.*url = ", class = "node.no_token")
  expect_error(althing_connect(token = "token")$job$list(), "rpc: .*url = ", class = "node.unreachable")

  for (name in c("var/lib/althing", "home/.althing")) {
    create_file(root, file.path(name, "node.yaml"))
    expect_identical(data_directory(NULL), file.path(root, name))
  }
  expect_error(althing_connect(token = "token")$job$list(), "`althing start --detach`")
})

test_that("a link that the service has placed is not followed", {
  root <- local_machine()
  create_file(root, "var/lib/althing/node.yaml")
  writeLines("token", token <- create_file(root, "var/lib/althing/admin.token"))
  expect_identical(attr(althing_connect(), "wire")$token, "token")
  unlink(token)
  file.symlink(create_file(root, "secret"), token)
  expect_error(althing_connect(), "symbolic link", class = "node.no_token")
})
