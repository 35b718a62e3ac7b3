# Against a running node, which ALTHING_DATA_DIR names and which has trained a model of the dataset breast-cancer.

test_that("methods are called by name, and refusals told by their code", {
  node <- connected()
  expect_identical(node$call("node.status")$peer, node$node$status()$peer)
  expect_output(print(node), "node\\$AREA\\$METHOD")
  expect_true("breast-cancer" %in% as.data.frame(node$data$list())$name)
  refused <- tryCatch(node$data$show(name = "none-of-them"), data.not_found = identity)
  expect_identical(refused$status, 404L)
  expect_error(node$data$show(), "\"name\" is missing")
  expect_error(node$job$submit(spec = list(name = "half-a-job", technique = "query")), class = "job.invalid")
  stranger <- althing_connect(Sys.getenv("ALTHING_DATA_DIR"), token = strrep("0", 64))
  expect_error(althing_events(stranger, identity), class = "rpc.unauthenticated")
})

test_that("no node is found where there is none", {
  expect_error(althing_connect("/nowhere"), class = "node.no_token")
  expect_error(althing_connect("/nowhere", token = "0")$node$status(), class = "node.unreachable")
  expect_error(althing_connect(url = "http://ward-7.example:7420", token = "0"), class = "node.bad_address")
  expect_error(althing_connect(url = "http://localhost@ward-7.example", token = "0"), class = "node.bad_address")
})

test_that("jobs are followed to their end, and events resumed after the last one", {
  node <- connected()
  job <- node$job$list()$jobs[[1]]$id
  told <- capture_output(detail <- althing_follow(node, job, plot = FALSE))
  expect_match(told, "round 1, 3 organizations, .*epsilon .*\n.*completed$")
  expect_identical(nrow(as.data.frame(detail)), detail$rounds)
  seen <- list()
  althing_events(node, job = job, after = 0, on_event = function(event) {
    seen[[length(seen) + 1]] <<- event
    if (length(seen) == 2) TRUE
  })
  expect_identical(althing_events(node, identity, job = job, after = seen[[1]]$id), seen[[2]])
})

test_that("a model is written to files, and none is replaced", {
  node <- connected()
  job <- node$job$list()$jobs[[1]]$id
  directory <- tempfile()
  paths <- althing_export(node, job, directory, "safetensors")
  expect_identical(basename(paths[1]), "model.safetensors")
  expect_true(all(file.size(paths) > 0))
  expect_error(althing_export(node, job, directory, "safetensors"), "exists")
  expect_error(althing_export(node, job, directory, "xgboost"), "Choose one of")
})

test_that("weights are read", {
  node <- connected()
  weights <- althing_weights(node, node$job$list()$jobs[[1]]$id)$weights
  expect_setequal(lengths(weights), c(30, 1))
})

test_that("aggregates have noise, and are paid for", {
  node <- connected()
  spent <- function() node$budget$show(dataset = "breast-cancer")$budgets[[1]]$epsilonSpent
  before <- spent()
  mean <- ds.mean("breast-cancer$radius_mean", type = "own", epsilon = 2)
  expect_lt(abs(mean["mean", "estimate"] - 14), 3)
  expect_gt(spent(), before)
  table <- ds.table("breast-cancer$diagnosis", type = "own", epsilon = 2)
  expect_identical(dimnames(table), list(diagnosis = c("benign", "malignant")))
  expect_gt(table[["benign"]], table[["malignant"]])
  expect_error(ds.mean("breast-cancer$diagnosis", epsilon = 1), "is not numeric")
  expect_error(ds.mean("breast-cancer$none", epsilon = 1), "no column")
  expect_error(ds.mean("breast-cancer$radius_mean"), "epsilon = 0.5")
  everybody <- ds.cor("breast-cancer$radius_mean", "breast-cancer$perimeter_mean", epsilon = 4)
  expect_gt(everybody$estimate, 0.5)
})
