connected <- function() {
  skip_if(!nzchar(Sys.getenv("ALTHING_DATA_DIR")), "There is no node.")
  althing_connect()
}
