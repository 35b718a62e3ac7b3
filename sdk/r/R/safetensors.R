# Safetensors files (https://huggingface.co/docs/safetensors): float32 arrays as doubles, uint32 as doubles, too, since
# R's integers end at 2^31; texts in the metadata.

# metadata: texts by name; arrays: by name, each with its shape, row-major as the file has it.
read_safetensors <- function(bytes) {
  failed <- function(error) stop("This is not a safetensors file from an Althing node (", conditionMessage(error), ").", call. = FALSE)
  tryCatch({
    dataAt <- 8 + sum(as.integer(bytes[1:8]) * 256^(0:7))
    if (is.na(dataAt) || dataAt > length(bytes)) stop("it is cut off")
    header <- jsonlite::fromJSON(rawToChar(bytes[9:dataAt]), simplifyVector = FALSE)
    tensors <- header[names(header) != "__metadata__"]
    arrays <- lapply(tensors, function(entry) {
      shape <- as.integer(unlist(entry$shape))
      ends <- dataAt + as.numeric(unlist(entry$data_offsets))
      if (ends[2] > length(bytes) || ends[2] - ends[1] != 4 * prod(shape)) stop("an array is cut off")
      data <- if (ends[2] > ends[1]) bytes[(ends[1] + 1):ends[2]] else raw()
      list(shape = shape, values = numbers_of(data, entry$dtype))
    })
    list(metadata = header[["__metadata__"]], arrays = arrays)
  }, error = failed)
}

numbers_of <- function(data, dtype) {
  count <- length(data) / 4
  if (dtype == "F32") return(readBin(data, "double", count, 4, endian = "little"))
  if (dtype != "U32") stop("its type ", dtype, " is unknown")
  halves <- readBin(data, "integer", 2 * count, 2, signed = FALSE, endian = "little")
  low <- seq(1, by = 2, length.out = count)
  halves[low] + 65536 * halves[low + 1]
}

# facts: any values, as JSON texts in the metadata; arrays: vectors of numbers, or raw ones, which are uint32 already.
pack <- function(facts, arrays) {
  texts <- lapply(facts, function(fact) as.character(jsonlite::toJSON(fact, auto_unbox = TRUE, digits = NA)))
  data <- lapply(arrays, function(values) {
    if (is.raw(values)) values else writeBin(as.double(values), raw(), 4, endian = "little")
  })
  ends <- cumsum(lengths(data))
  tensors <- Map(function(values, size, end) {
    dtype <- if (is.raw(values)) "U32" else "F32"
    list(dtype = dtype, shape = I(size / 4), data_offsets = c(end - size, end))
  }, arrays, lengths(data), ends)
  header <- c(list(`__metadata__` = as_object(texts)), tensors)
  text <- charToRaw(enc2utf8(as.character(jsonlite::toJSON(header, auto_unbox = TRUE, digits = 0))))
  text <- c(text, rep(charToRaw(" "), -length(text) %% 8))
  size <- as.raw(length(text) %/% 256^(0:7) %% 256)
  do.call(c, c(list(size, text), unname(data)))
}
