packed <- function(facts, arrays) {
  read_safetensors(pack(facts, arrays))
}

test_that("messages are safetensors files", {
  records <- writeBin(c(2L, -1L), raw(), 4, endian = "little")
  file <- packed(list(kind = "update", norm = 0.1, jobs = I("a")), list(parameters = c(1.5, -2), records = records, none = raw()))
  expect_identical(file$metadata, list(kind = '"update"', norm = "0.1", jobs = '["a"]'))
  expect_identical(file$arrays$parameters$values, c(1.5, -2))
  # Beyond what R has integers for.
  expect_identical(file$arrays$records$values, c(2, 2^32 - 1))
  expect_length(file$arrays$none$values, 0)
  whole <- pack(list(), list(a = 1:3))
  expect_identical((length(whole) - 12) %% 8, 0)
  expect_error(read_safetensors(whole[1:(length(whole) - 1)]), "cut off")
  expect_error(read_safetensors(as.raw(1:4)), "not a safetensors file")
})

test_that("sums over pieces are those over all, and progress is told in between", {
  told <- 0
  sum <- in_pieces(1:25000, function() told <<- told + 1, function(some) list(values = c(length(some), sum(some))))
  expect_equal(sum$values, c(25000, sum(1:25000)))
  expect_gt(told, 0)
  expect_equal(in_pieces(integer(), stop, function(some) list(count = length(some)))$count, 0)
})

# A node that answers as it is told to, and what it was sent.
scripted <- function(answers) {
  node <- new.env()
  node$sent <- list()
  node$post <- function(what, body, seconds) {
    node$sent <- c(node$sent, list(list(what = what, message = if (length(body) > 0) read_safetensors(body))))
    answer <- answers[[length(node$sent)]]
    if (inherits(answer, "condition")) stop(answer)
    answer
  }
  node
}

asked <- function(id, kind) {
  records <- writeBin(c(2L, 5L), raw(), 4, endian = "little")
  body <- pack(list(kind = kind, job = "one"), list(parameters = c(0, 1, 2), records = records))
  httr2::response(200, headers = c(paste0("althing-question: ", id), "althing-session: s"), body = body)
}
nothing <- httr2::response(204)

sums <- function() {
  parameters <- c(0, 0, 0)
  list(
    layout = list(weights = 3), base = strrep("0", 64), digests = raw(32), read = function() parameters,
    write = function(values) parameters <<- values,
    gradient_sum = function(records, tell) list(values = rep(sum(records), 3))
  )
}

test_that("a trainer attaches again after a restart of the node, and answers the new one's question", {
  away <- refusal("gone", "node.unreachable")
  before <- scripted(list(asked(7, "gradientSum"), away))
  after <- scripted(list(asked(1, "gradientSum"), asked(2, "finished"), nothing))
  nodes <- list(before, after)
  trainer <- sums()
  expect_message(id <- serve("sums", trainer, connect = function() {
    node <- nodes[[1]]
    nodes <<- nodes[-1]
    node
  }), "will reattach")
  expect_identical(id, "one")
  expect_identical(vapply(after$sent, `[[`, "", "what"), c("attach", "answer/1", "answer/2"))
  attached <- after$sent[[1]]$message
  expect_identical(attached$metadata$jobs, '["one"]')
  expect_identical(attached$metadata$layout, '[["weights",[3]]]')
  # What was trained on records since is nothing for a job to start from.
  expect_identical(attached$arrays$parameters$values, c(0, 0, 0))
  expect_identical(after$sent[[2]]$message$arrays$values$values, c(9, 9, 9))
  expect_identical(trainer$read(), c(0, 1, 2))
})

test_that("the node hears of an error at once", {
  node <- scripted(list(asked(7, "gradientSum"), nothing))
  trainer <- sums()
  trainer$gradient_sum <- function(records, tell) stop("out of memory")
  expect_error(serve("sums", trainer, connect = function() node), "out of memory")
  expect_identical(node$sent[[2]]$what, "failed/7")
})

test_that("a trainer ends where another process took its place", {
  replaced <- httr2::response(409, body = charToRaw('{"code":"trainer.replaced","detail":"another one trains"}'))
  expect_error(serve("sums", sums(), connect = function() scripted(list(nothing, replaced))), class = "trainer.replaced")
  expect_error(serve("sums", sums(), connect = function() trainer_wire("sums", tempdir())), class = "trainer.not_found")
})

test_that("records are registered once, and anew when they or the response are others", {
  known <- NULL
  did <- character()
  node <- list(data = list(
    show = function(name) if (is.null(known)) stop(refusal("none", "data.not_found")) else known,
    remove = function(name) did <<- c(did, "remove"),
    add = function(name, path, description) {
      did <<- c(did, "add")
      # As an answer of the node has it.
      known <<- answer_of(json_of(list(path = path, rows = 40, records = description)))
    }
  ))
  tall <- glm_model(height ~ age, bounds = list(height = c(50, 220), age = c(0, 100)))
  heavy <- glm_model(weight ~ age, bounds = list(weight = c(0, 300), age = c(0, 100)))
  expect_message(register(node, "people", tall, 40), "40 records")
  register(node, "people", tall, 40)
  expect_identical(did, "add")
  expect_message(register(node, "people", tall, 41))
  expect_message(register(node, "people", heavy, 40))
  expect_identical(did, c("add", "remove", "add", "remove", "add"))
  known$path <- "/srv/people.csv"
  expect_silent(register(node, "people", tall, 40))
})

test_that("a trainer stops its work when the job has ended, and serves the next job", {
  ended <- httr2::response(409, headers = "althing-job-ended: aborted")
  node <- scripted(list(asked(7, "gradientSum"), httr2::response(409), ended, asked(8, "finished"), nothing))
  trainer <- sums()
  trainer$gradient_sum <- function(records, tell) repeat {
    # The next report is due at once.
    environment(tell)$last <- -Inf
    tell()
  }
  expect_message(serve("sums", trainer, connect = function() node), "Job one has ended \\(aborted\\)")
  sent <- vapply(node$sent, `[[`, "", "what")
  expect_identical(sent, c("attach", "progress/7/one", "progress/7/one", "next", "answer/8"))
})
