# Reads the safetensors files (https://huggingface.co/docs/safetensors) that a node exports: float32 arrays and texts.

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
      if (entry$dtype != "F32") stop("its type ", entry$dtype, " is unknown")
      data <- if (ends[2] > ends[1]) bytes[(ends[1] + 1):ends[2]] else raw()
      list(shape = shape, values = readBin(data, "double", prod(shape), 4, endian = "little"))
    })
    list(metadata = header[["__metadata__"]], arrays = arrays)
  }, error = failed)
}
