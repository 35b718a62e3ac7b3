# The trainer process (docs/how-to/custom-trainers.md). It attaches to a node, answers one request at a time,
# and ends with the trained model.

PROTOCOL <- 1
PROGRESS_SECONDS <- 10
# The node answers after 25 s at the latest.
WAIT_SECONDS <- 120
# Between attempts to reach a node that is away.
AGAIN_SECONDS <- 2
# What a node that was started again says, or one that is about to be.
INTERRUPTIONS <- c("node.unreachable", "trainer.not_attached", "trainer.bad_token")

# Works on a job's rounds until it has ended; the trainer has its parameters then. Goes on by itself when the node was
# away, however long. Returns the job's id.
#
# trainer: a list of `layout` (shapes by name), `base` (SHA-256, hex, of all that is not exchanged), `digests` (32 bytes
#   a record) and functions: read(), write(parameters), clipped_gradients(records, norm, tell),
#   gradient_sum(records, tell), newton_sum(records, tell), which answers for gradient_sum where a round is one step
#   without noise, update(records, epochs, batch, learning_rate, tell) and evaluate(records, bound, tell); for jobs with
#   the optimizer `append`, clipped_sum(records, norm, tell) and exact_sum(records, norm, tell). They call `tell` at least
#   once a minute: R does one thing at a time, and the node takes a process that is silent for dead.
#   A trainer whose records are persons also has `unit = "person"` and begin(max_rows, isSteady), which starts a request.
# attached: called once the node knows this process.
# connect: finds the node anew after each interruption.
serve <- function(name, trainer, attached = function() NULL, connect = function() trainer_wire(name, NULL)) {
  brought <- list(digests = trainer$digests, parameters = trainer$read())
  jobs <- character()
  node <- NULL
  layout <- Map(function(name, shape) list(name, I(shape)), names(trainer$layout), trainer$layout)
  # A layer is what the names of its tensors have in common up to the last dot. Only one can be clipped by itself.
  isOneLayer <- length(unique(sub("\\.?[^.]*$", "", names(trainer$layout)))) == 1
  said <- list(protocol = PROTOCOL, layout = unname(layout), base = trainer$base, layers = isOneLayer)
  said$unit <- trainer$unit
  attach <- function() {
    node <<- connect()
    say(node, "attach", pack(c(said, list(jobs = I(jobs))), brought))
  }
  question <- attach()
  attached()
  repeat {
    question <- tryCatch({
      if (is.null(question)) {
        say(node, "next")
      } else {
        jobs <- union(jobs, question$facts$job)
        answer <- answered(trainer, question, node)
        if (is.null(answer)) {
          question <- NULL
          next
        }
        if (question$facts$kind == "finished") {
          tell_last(node, question$id)
          return(question$facts$job %||% jobs)
        }
        say(node, paste0("answer/", question$id), pack(answer$facts, answer$arrays))
      }
    }, althing_error = function(error) {
      if (!error$code %in% INTERRUPTIONS) stop(error)
      message("Lost the node, and will reattach when it is back: ", conditionMessage(error))
      until_back(attach)
    })
  }
}

until_back <- function(attach) {
  repeat {
    question <- tryCatch(list(attach()), node.unreachable = function(error) NULL)
    if (!is.null(question)) return(question[[1]])
    Sys.sleep(AGAIN_SECONDS)
  }
}

# The trained model is here, whether the node hears of it or not.
tell_last <- function(node, id) {
  tryCatch(say(node, paste0("answer/", id), pack(list(), list())), althing_error = function(error) {
    message("The model is trained, but the node could not be notified: ", conditionMessage(error))
  })
}

# Returns NULL if the job has ended meanwhile.
# After an error or an interruption the node is told that there will be no answer: otherwise it would know after a minute.
answered <- function(trainer, question, node) {
  isAnswered <- FALSE
  on.exit(if (!isAnswered) {
    tryCatch(node$post(paste0("failed/", question$id), raw(), PROGRESS_SECONDS), node.unreachable = function(error) NULL)
  })
  tell <- progress_of(node, question$id, question$facts$job)
  answer <- tryCatch(answer_to(trainer, question, tell), althing_job_ended = function(ended) {
    message(conditionMessage(ended))
    NULL
  })
  isAnswered <- TRUE
  answer
}

answer_to <- function(trainer, question, tell) {
  facts <- question$facts
  trainer$write(question$arrays$parameters)
  if (!is.null(trainer$unit)) trainer$begin(facts$rowsPerPerson %||% Inf, isTRUE(facts$steady))
  # R counts from one.
  records <- question$arrays$records + 1
  of_sum <- function(sum) list(facts = sum[names(sum) != "values"], arrays = sum["values"])
  if (isTRUE(facts$append)) {
    statistics <- if (facts$kind == "clippedSum") trainer$clipped_sum else trainer$exact_sum
    return(of_sum(statistics(records, facts$norm, tell)))
  }
  switch(facts$kind,
    clippedSum = of_sum(trainer$clipped_gradients(records, facts$norm, tell)),
    gradientSum = of_sum(
      if (isTRUE(facts$exact)) trainer$newton_sum(records, tell) else trainer$gradient_sum(records, tell)
    ),
    update = {
      steps <- trainer$update(records, facts$epochs, facts$batch, facts$learningRate, tell)
      list(facts = list(steps = steps), arrays = list(values = trainer$read() - question$arrays$parameters))
    },
    evaluate = list(facts = trainer$evaluate(records, facts$bound, tell), arrays = list()),
    list(facts = list(), arrays = list())
  )
}

# The sum of what `part` makes of the records, piece by piece of about a second's work.
in_pieces <- function(records, tell, part) {
  total <- NULL
  size <- 1000
  repeat {
    started <- proc.time()[["elapsed"]]
    some <- part(utils::head(records, size))
    total <- if (is.null(total)) some else Map(`+`, total, some)
    records <- utils::tail(records, -size)
    if (length(records) == 0) return(total)
    tell()
    size <- ceiling(size * min(8, 1 / max(proc.time()[["elapsed"]] - started, 0.01)))
  }
}

# The socket where trainers attach.
trainer_wire <- function(name, directory) {
  folder <- data_directory(directory)
  token <- file.path(folder, "trainers", paste0(name, ".token"))
  if (file.access(token, 4) != 0) {
    stop(refusal(
      sprintf("There is no trainer %s at the node in %s. Add it: `althing trainer add %s FOLDER`.", name, folder, name),
      "trainer.not_found"
    ))
  }
  where <- file.path(folder, "trainer.sock")
  wire <- list(where = where, options = wire_options(where), token = read_token(token))
  node <- new.env()
  node$post <- function(what, body, seconds = WAIT_SECONDS) {
    body <- list(bytes = body, type = "application/octet-stream")
    # The node would hold `attach` open as a long poll, and delay registering the records and submitting the job.
    headers <- c(list(`althing-session` = node$session %||% ""), if (what == "attach") list(prefer = "wait=0"))
    perform(wire, paste0("/trainers/", name, "/", what), seconds, body, headers)
  }
  node
}

# Sends a message; returns the question that comes back, if there is one.
say <- function(node, what, body = raw()) {
  response <- accepted(node$post(what, body))
  node$session <- httr2::resp_header(response, "althing-session") %||% node$session
  if (httr2::resp_status(response) == 204) return(NULL)
  file <- read_safetensors(httr2::resp_body_raw(response))
  list(
    id = httr2::resp_header(response, "althing-question"),
    facts = lapply(file$metadata, jsonlite::fromJSON), arrays = lapply(file$arrays, `[[`, "values")
  )
}

# Tells the node that this process is at work, when it has not for ten seconds.
# Signals `althing_job_ended` if the node replies that the job has ended.
progress_of <- function(node, id, job = NULL) {
  last <- proc.time()[["elapsed"]]
  function() {
    now <- proc.time()[["elapsed"]]
    if (now - last < PROGRESS_SECONDS) return(invisible())
    last <<- now
    # One that is not heard is followed by the next.
    path <- paste(c("progress", id, job), collapse = "/")
    response <- tryCatch(node$post(path, raw(), PROGRESS_SECONDS), node.unreachable = function(error) NULL)
    state <- if (inherits(response, "httr2_response")) httr2::resp_header(response, "althing-job-ended")
    if (is.null(state)) return(invisible())
    text <- "Job %s has ended (%s), so its training was interrupted. This process now waits for another job."
    ended <- list(message = sprintf(text, substr(job, 1, 12), state), call = NULL)
    stop(structure(ended, class = c("althing_job_ended", "condition")))
  }
}
