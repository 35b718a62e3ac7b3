safetensors_file <- function(dtype) {
  header <- charToRaw(sprintf('{"__metadata__":{"model":"{}"},"bias":{"dtype":"%s","shape":[2],"data_offsets":[0,8]}}', dtype))
  c(as.raw(c(length(header), numeric(7))), header, writeBin(c(1.5, -2), raw(), 4, endian = "little"))
}

test_that("a safetensors file is read, and a damaged one is refused", {
  file <- safetensors_file("F32")
  expected <- list(metadata = list(model = "{}"), arrays = list(bias = list(shape = 2L, values = c(1.5, -2))))
  expect_identical(read_safetensors(file), expected)
  expect_error(read_safetensors(utils::head(file, -1)), "cut off")
  expect_error(read_safetensors(as.raw(1:4)), "not a safetensors file")
  expect_error(read_safetensors(safetensors_file("U32")), "type U32 is unknown")
})
