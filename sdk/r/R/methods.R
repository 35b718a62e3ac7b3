# The admin RPC's methods. Made by `npm run docs` from the node's own registry; not to be edited.

# Functions by area; `call` takes a method's name and its parameters.
methods_of <- function(call) {
  list(
    node = list(
      status = function() call("node.status", list()),
      doctor = function() call("node.doctor", list()),
      resources = function() call("node.resources", list()),
      expiries = function() call("node.expiries", list()),
      stop = function() call("node.stop", list())
    ),
    advisory = list(
      list = function() call("advisory.list", list())
    ),
    peer = list(
      list = function() call("peer.list", list()),
      test = function(ticket = NULL) call("peer.test", list(ticket = ticket))
    ),
    disk = list(
      show = function(jobs = NULL) call("disk.show", list(jobs = jobs)),
      free = function(jobs = NULL, endedBefore = NULL, dryRun = NULL) call("disk.free", list(jobs = as_array(jobs), endedBefore = endedBefore, dryRun = dryRun))
    ),
    backup = list(
      check = function() call("backup.check", list())
    ),
    federation = list(
      create = function(name, rules = NULL, withoutRecords = NULL) call("federation.create", list(name = name, rules = as_object(rules), withoutRecords = withoutRecords)),
      invite = function(organization, expiresInHours = NULL, withoutRecords = NULL) call("federation.invite", list(organization = organization, expiresInHours = expiresInHours, withoutRecords = withoutRecords)),
      join = function(ticket, declaration = NULL, waitSeconds = NULL, holdJobs = NULL) call("federation.join", list(ticket = ticket, declaration = as_object(declaration), waitSeconds = waitSeconds, holdJobs = holdJobs)),
      confirm = function(charterHash, shownVersion = NULL) call("federation.confirm", list(charterHash = charterHash, shownVersion = shownVersion)),
      pending = function() call("federation.pending", list()),
      approve = function(requestId) call("federation.approve", list(requestId = requestId)),
      reject = function(requestId, reason = NULL) call("federation.reject", list(requestId = requestId, reason = reason)),
      show = function() call("federation.show", list()),
      charter = function(version = NULL) call("federation.charter", list(version = version)),
      rules = function() call("federation.rules", list()),
      preview = function(rules, basedOnVersion = NULL) call("federation.preview", list(rules = rules, basedOnVersion = basedOnVersion)),
      amend = function(rules, basedOnVersion = NULL) call("federation.amend", list(rules = rules, basedOnVersion = basedOnVersion)),
      leave = function() call("federation.leave", list()),
      expel = function(peer, reason) call("federation.expel", list(peer = peer, reason = reason))
    ),
    keys = list(
      show = function() call("keys.show", list()),
      refresh = function() call("keys.refresh", list()),
      reshare = function(threshold = NULL, refreshDays = NULL, newKey = NULL) call("keys.reshare", list(threshold = threshold, refreshDays = refreshDays, newKey = newKey)),
      recover = function() call("keys.recover", list()),
      approve = function(member) call("keys.approve", list(member = member))
    ),
    data = list(
      add = function(name, path, description = NULL, stream = NULL, table = NULL, credentials = NULL, decimal = NULL, capacity = NULL, safeHarbor = NULL, accept = NULL, budgetOf = NULL, reason = NULL, sheet = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL, mapping = NULL, statement = NULL, sources = NULL, records = NULL) call("data.add", list(name = name, path = path, description = description, stream = stream, table = table, credentials = credentials, decimal = decimal, capacity = capacity, safeHarbor = safeHarbor, accept = accept, budgetOf = budgetOf, reason = reason, sheet = sheet, dateFormat = dateFormat, missingValues = missingValues, formats = as_object(formats), encoding = encoding, layout = as_array(layout), mapping = as_object(mapping), statement = as_object(statement), sources = as_array(sources), records = records)),
      draft = function(path, sheet = NULL, headerLine = NULL, decimal = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL, name = NULL, label = NULL, person = NULL, bounds = NULL, defaultBounds = NULL, categories = NULL, copyCategories = NULL, ignore = NULL, units = NULL, unreadableAsMissing = NULL) call("data.draft", list(path = path, sheet = sheet, headerLine = headerLine, decimal = decimal, dateFormat = dateFormat, missingValues = missingValues, formats = as_object(formats), encoding = encoding, layout = as_array(layout), name = name, label = label, person = person, bounds = as_array(bounds), defaultBounds = defaultBounds, categories = as_array(categories), copyCategories = as_array(copyCategories), ignore = as_array(ignore), units = as_object(units), unreadableAsMissing = unreadableAsMissing)),
      extend = function(name, path = NULL, capacity = NULL, disjoint = NULL, replace = NULL, reason = NULL, mapping = NULL, stream = NULL, accept = NULL, credentials = NULL, sheet = NULL, decimal = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL) call("data.extend", list(name = name, path = path, capacity = capacity, disjoint = disjoint, replace = as_object(replace), reason = reason, mapping = as_object(mapping), stream = stream, accept = accept, credentials = credentials, sheet = sheet, decimal = decimal, dateFormat = dateFormat, missingValues = missingValues, formats = as_object(formats), encoding = encoding, layout = as_array(layout))),
      list = function() call("data.list", list()),
      paths = function() call("data.paths", list()),
      show = function(name) call("data.show", list(name = name)),
      remove = function(name) call("data.remove", list(name = name)),
      passes = function() call("data.passes", list()),
      publish = function(name, accept = NULL) call("data.publish", list(name = name, accept = accept)),
      unpublish = function(name) call("data.unpublish", list(name = name)),
      offers = function(name = NULL) call("data.offers", list(name = name)),
      schema = function(name, waitFor = NULL) call("data.schema", list(name = name, waitFor = waitFor)),
      match = function(path, job = NULL, again = NULL, model = NULL, sheet = NULL, decimal = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL, mapping = NULL, answers = NULL, schema = NULL) call("data.match", list(path = path, job = job, again = again, model = model, sheet = sheet, decimal = decimal, dateFormat = dateFormat, missingValues = missingValues, formats = as_object(formats), encoding = encoding, layout = as_array(layout), mapping = as_object(mapping), answers = as_object(answers), schema = as_object(schema)))
    ),
    file = list(
      list = function(folder = NULL) call("file.list", list(folder = folder))
    ),
    job = list(
      submit = function(spec, code = NULL) call("job.submit", list(spec = as_object(spec), code = as_array(code))),
      check = function(file) call("job.check", list(file = file)),
      keys = function(job = NULL, spec = NULL) call("job.keys", list(job = job, spec = as_object(spec))),
      plan = function(spec, records = NULL, roundTripMs = NULL, megabitsPerSecond = NULL, standIn = NULL, ceiling = NULL) call("job.plan", list(spec = as_object(spec), records = records, roundTripMs = roundTripMs, megabitsPerSecond = megabitsPerSecond, standIn = standIn, ceiling = ceiling)),
      list = function(endedLimit = NULL) call("job.list", list(endedLimit = endedLimit)),
      show = function(job) call("job.show", list(job = job)),
      figures = function(job, ownNames = NULL) call("job.figures", list(job = job, ownNames = ownNames)),
      report = function(job, format = NULL) call("job.report", list(job = job, format = format)),
      status = function(job) call("job.status", list(job = job)),
      rounds = function(job, first = NULL) call("job.rounds", list(job = job, first = first)),
      approve = function(job, without = NULL) call("job.approve", list(job = job, without = as_array(without))),
      reject = function(job, reason = NULL) call("job.reject", list(job = job, reason = reason)),
      abort = function(job, reason = NULL) call("job.abort", list(job = job, reason = reason)),
      resume = function(job) call("job.resume", list(job = job)),
      continue = function(job) call("job.continue", list(job = job)),
      curve = function(job, first = NULL) call("job.curve", list(job = job, first = first)),
      file = function(job, path, sheet = NULL, decimal = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL, stream = NULL, statement = NULL, mapping = NULL, review = NULL, acceptMapping = NULL, answers = NULL, strict = NULL, person = NULL, accept = NULL) call("job.file", list(job = job, path = path, sheet = sheet, decimal = decimal, dateFormat = dateFormat, missingValues = missingValues, formats = as_object(formats), encoding = encoding, layout = as_array(layout), stream = stream, statement = as_object(statement), mapping = as_object(mapping), review = review, acceptMapping = acceptMapping, answers = as_object(answers), strict = strict, person = person, accept = accept))
    ),
    schedule = list(
      add = function(name, spec, every, yearlyEpsilon, yearlyDelta = NULL, start = NULL) call("schedule.add", list(name = name, spec = as_object(spec), every = every, yearlyEpsilon = yearlyEpsilon, yearlyDelta = yearlyDelta, start = start)),
      list = function() call("schedule.list", list()),
      show = function(name) call("schedule.show", list(name = name)),
      remove = function(name) call("schedule.remove", list(name = name))
    ),
    model = list(
      list = function() call("model.list", list()),
      show = function(job, round = NULL, analysis = NULL) call("model.show", list(job = job, round = round, analysis = analysis)),
      import = function(path) call("model.import", list(path = path)),
      export = function(job, format, personal = NULL, round = NULL, horizons = NULL, analysis = NULL, ownNames = NULL) call("model.export", list(job = job, format = format, personal = personal, round = round, horizons = as_array(horizons), analysis = analysis, ownNames = ownNames)),
      predict = function(job, rows, personal = NULL, horizons = NULL, analysis = NULL, allowMissing = NULL, accept = NULL) call("model.predict", list(job = job, rows = as_array(rows), personal = personal, horizons = as_array(horizons), analysis = analysis, allowMissing = allowMissing, accept = accept)),
      evaluate = function(job, dataset = NULL, by = NULL, where = NULL, against = NULL, analysis = NULL, againstColumn = NULL, horizons = NULL, thresholds = NULL, weights = NULL, personal = NULL) call("model.evaluate", list(job = job, dataset = dataset, by = by, where = where, against = against, analysis = analysis, againstColumn = againstColumn, horizons = as_array(horizons), thresholds = as_array(thresholds), weights = weights, personal = personal)),
      validate = function(job, path = NULL, dataset = NULL, by = NULL, where = NULL, horizons = NULL, thresholds = NULL, weights = NULL, against = NULL, againstColumn = NULL, analysis = NULL, personal = NULL, mapping = NULL, sheet = NULL, decimal = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL, accept = NULL, report = NULL) call("model.validate", list(job = job, path = path, dataset = dataset, by = by, where = where, horizons = as_array(horizons), thresholds = as_array(thresholds), weights = weights, against = against, againstColumn = againstColumn, analysis = analysis, personal = personal, mapping = as_object(mapping), sheet = sheet, decimal = decimal, dateFormat = dateFormat, missingValues = missingValues, formats = as_object(formats), encoding = encoding, layout = as_array(layout), accept = accept, report = report)),
      proposeEvaluation = function(job, epsilon, delta, dataset = NULL, by = NULL, where = NULL, against = NULL, unit = NULL, rowsPerPerson = NULL, sitesPerPerson = NULL, sites = NULL, maximumRecordsPerSite = NULL) call("model.proposeEvaluation", list(job = job, epsilon = epsilon, delta = delta, dataset = dataset, by = by, where = where, against = against, unit = unit, rowsPerPerson = rowsPerPerson, sitesPerPerson = sitesPerPerson, sites = sites, maximumRecordsPerSite = maximumRecordsPerSite)),
      proposeValidation = function(job = NULL, analysis = NULL, coefficients = NULL, scoreColumn = NULL, outcome = NULL, scoreType = NULL, dataset = NULL, file = NULL, exact = NULL, epsilon = NULL, delta = NULL, rowsPerPerson = NULL, sitesPerPerson = NULL, by = NULL, where = NULL, horizons = NULL, thresholds = NULL, weights = NULL, sites = NULL) call("model.proposeValidation", list(job = job, analysis = analysis, coefficients = as_object(coefficients), scoreColumn = scoreColumn, outcome = outcome, scoreType = scoreType, dataset = dataset, file = as_object(file), exact = exact, epsilon = epsilon, delta = delta, rowsPerPerson = rowsPerPerson, sitesPerPerson = sitesPerPerson, by = by, where = where, horizons = as_array(horizons), thresholds = as_array(thresholds), weights = weights, sites = sites)),
      validateExternal = function(coefficients = NULL, scoreColumn = NULL, outcome = NULL, scoreType = NULL, path = NULL, dataset = NULL, by = NULL, where = NULL, horizons = NULL, thresholds = NULL, weights = NULL, sheet = NULL, decimal = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL, accept = NULL) call("model.validateExternal", list(coefficients = as_object(coefficients), scoreColumn = scoreColumn, outcome = outcome, scoreType = scoreType, path = path, dataset = dataset, by = by, where = where, horizons = as_array(horizons), thresholds = as_array(thresholds), weights = weights, sheet = sheet, decimal = decimal, dateFormat = dateFormat, missingValues = missingValues, formats = as_object(formats), encoding = encoding, layout = as_array(layout), accept = accept))
    ),
    mlflow = list(
      status = function() call("mlflow.status", list()),
      test = function() call("mlflow.test", list())
    ),
    trainer = list(
      add = function(name, folder, start = NULL) call("trainer.add", list(name = name, folder = folder, start = as_object(start))),
      list = function() call("trainer.list", list()),
      show = function(name) call("trainer.show", list(name = name)),
      check = function(name) call("trainer.check", list(name = name)),
      trial = function(name) call("trainer.trial", list(name = name)),
      approve = function(request) call("trainer.approve", list(request = request)),
      reject = function(request) call("trainer.reject", list(request = request)),
      log = function(name) call("trainer.log", list(name = name)),
      grant = function(name, dataset, url = NULL, expiresInDays = NULL) call("trainer.grant", list(name = name, dataset = dataset, url = url, expiresInDays = expiresInDays)),
      revoke = function(name) call("trainer.revoke", list(name = name)),
      remove = function(name) call("trainer.remove", list(name = name))
    ),
    opening = list(
      request = function(description, capsule, again = NULL) call("opening.request", list(description = description, capsule = as_object(capsule), again = again)),
      withdraw = function(request) call("opening.withdraw", list(request = request)),
      list = function() call("opening.list", list()),
      approve = function(request) call("opening.approve", list(request = request)),
      reject = function(request, reason = NULL) call("opening.reject", list(request = request, reason = reason)),
      log = function() call("opening.log", list())
    ),
    inbox = list(
      list = function() call("inbox.list", list()),
      show = function(request) call("inbox.show", list(request = request)),
      forecast = function(request) call("inbox.forecast", list(request = request))
    ),
    approval = list(
      grant = function(purpose, members, dataset, columns, techniques, until, epsilon = NULL, delta = NULL, exactAnalyses = NULL) call("approval.grant", list(purpose = purpose, members = as_array(members), dataset = dataset, columns = columns, techniques = as_array(techniques), until = until, epsilon = epsilon, delta = delta, exactAnalyses = exactAnalyses)),
      list = function() call("approval.list", list()),
      show = function(approval) call("approval.show", list(approval = approval)),
      revoke = function(approval) call("approval.revoke", list(approval = approval)),
      choices = function(job = NULL) call("approval.choices", list(job = job))
    ),
    query = list(
      ask = function(dataset, query, where = NULL, derive = NULL) call("query.ask", list(dataset = dataset, query = as_object(query), where = where, derive = derive)),
      release = function(dataset, release, where = NULL, derive = NULL) call("query.release", list(dataset = dataset, release = as_object(release), where = where, derive = derive))
    ),
    train = list(
      plan = function(data, epsilon = NULL, label = NULL, federation = NULL, delta = NULL, model = NULL, hidden = NULL, format = NULL, where = NULL, derive = NULL, features = NULL, rounds = NULL, rowsPerPerson = NULL, sitesPerPerson = NULL, waitFor = NULL, name = NULL, exact = NULL, time = NULL, event = NULL, horizons = NULL, leaveSitesOut = NULL, expectedRecords = NULL) call("train.plan", list(data = data, epsilon = epsilon, label = label, federation = federation, delta = delta, model = model, hidden = hidden, format = format, where = as_array(where), derive = as_array(derive), features = as_array(features), rounds = rounds, rowsPerPerson = rowsPerPerson, sitesPerPerson = sitesPerPerson, waitFor = waitFor, name = name, exact = exact, time = time, event = event, horizons = as_array(horizons), leaveSitesOut = leaveSitesOut, expectedRecords = expectedRecords)),
      start = function(data = NULL, file = NULL, epsilon = NULL, label = NULL, federation = NULL, delta = NULL, model = NULL, hidden = NULL, format = NULL, where = NULL, derive = NULL, features = NULL, rounds = NULL, rowsPerPerson = NULL, sitesPerPerson = NULL, waitFor = NULL, stepwise = NULL, exact = NULL, time = NULL, event = NULL, horizons = NULL, name = NULL, again = NULL, acceptMapping = NULL, answers = NULL, strict = NULL, leaveSitesOut = NULL, expectedRecords = NULL) call("train.start", list(data = data, file = as_object(file), epsilon = epsilon, label = label, federation = federation, delta = delta, model = model, hidden = hidden, format = format, where = as_array(where), derive = as_array(derive), features = as_array(features), rounds = rounds, rowsPerPerson = rowsPerPerson, sitesPerPerson = sitesPerPerson, waitFor = waitFor, stepwise = stepwise, exact = exact, time = time, event = event, horizons = as_array(horizons), name = name, again = again, acceptMapping = acceptMapping, answers = as_object(answers), strict = strict, leaveSitesOut = leaveSitesOut, expectedRecords = expectedRecords)),
      choices = function(name) call("train.choices", list(name = name)),
      continue = function(run, answer) call("train.continue", list(run = run, answer = answer)),
      open = function(dataset, file = NULL, delta = NULL) call("train.open", list(dataset = dataset, file = as_object(file), delta = delta)),
      check = function(dataset, spec, stream = NULL, measurement = NULL, queryEpsilon = NULL, medianEpsilon = NULL) call("train.check", list(dataset = dataset, spec = as_object(spec), stream = stream, measurement = as_object(measurement), queryEpsilon = queryEpsilon, medianEpsilon = medianEpsilon)),
      charge = function(dataset, measurement) call("train.charge", list(dataset = dataset, measurement = as_object(measurement))),
      outline = function(path, label, sheet = NULL, decimal = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL, person = NULL, model = NULL, headerLine = NULL, bounds = NULL, categories = NULL, ignore = NULL, features = NULL) call("train.outline", list(path = path, label = label, sheet = sheet, decimal = decimal, dateFormat = dateFormat, missingValues = missingValues, formats = as_object(formats), encoding = encoding, layout = as_array(layout), person = person, model = model, headerLine = headerLine, bounds = as_array(bounds), categories = as_array(categories), ignore = as_array(ignore), features = as_array(features))),
      propose = function(path, label, epsilon, schema, sheet = NULL, decimal = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL, stream = NULL, statement = NULL, delta = NULL, model = NULL, hidden = NULL, rounds = NULL, format = NULL, rowsPerPerson = NULL, sitesPerPerson = NULL, event = NULL, name = NULL, waitFor = NULL, accept = NULL) call("train.propose", list(path = path, label = label, epsilon = epsilon, schema = as_object(schema), sheet = sheet, decimal = decimal, dateFormat = dateFormat, missingValues = missingValues, formats = as_object(formats), encoding = encoding, layout = as_array(layout), stream = stream, statement = as_object(statement), delta = delta, model = model, hidden = hidden, rounds = rounds, format = format, rowsPerPerson = rowsPerPerson, sitesPerPerson = sitesPerPerson, event = event, name = name, waitFor = waitFor, accept = accept)),
      progress = function(job) call("train.progress", list(job = job))
    ),
    budget = list(
      show = function(dataset = NULL, chargesBefore = NULL) call("budget.show", list(dataset = dataset, chargesBefore = chargesBefore)),
      tree = function() call("budget.tree", list()),
      set = function(dataset, epsilon, delta = NULL) call("budget.set", list(dataset = dataset, epsilon = epsilon, delta = delta)),
      open = function(account, kind, epsilon, delta, parent = NULL, composition = NULL, children = NULL, expiresAt = NULL, renewEveryDays = NULL) call("budget.open", list(account = account, kind = kind, epsilon = epsilon, delta = delta, parent = parent, composition = composition, children = children, expiresAt = expiresAt, renewEveryDays = renewEveryDays)),
      place = function(account, parent) call("budget.place", list(account = account, parent = parent)),
      delegate = function(account, epsilon, delta = NULL) call("budget.delegate", list(account = account, epsilon = epsilon, delta = delta)),
      transfer = function(from, to, epsilon, delta = NULL) call("budget.transfer", list(from = from, to = to, epsilon = epsilon, delta = delta)),
      freeze = function(account, reason = NULL) call("budget.freeze", list(account = account, reason = reason)),
      unfreeze = function(account, force = NULL) call("budget.unfreeze", list(account = account, force = force)),
      missed = function() call("budget.missed", list()),
      attribute = function(missed, to = NULL, gone = NULL, token = NULL) call("budget.attribute", list(missed = missed, to = to, gone = gone, token = token)),
      expire = function(account, expiresAt) call("budget.expire", list(account = account, expiresAt = expiresAt)),
      renew = function(account) call("budget.renew", list(account = account)),
      limit = function(account, analyst, epsilon = NULL) call("budget.limit", list(account = account, analyst = analyst, epsilon = epsilon)),
      report = function(account = NULL, job = NULL, mechanism = NULL, since = NULL, until = NULL, latestJobs = NULL) call("budget.report", list(account = account, job = job, mechanism = mechanism, since = since, until = until, latestJobs = latestJobs)),
      state = function(account, ceiling = NULL, show = NULL, delivery = NULL) call("budget.state", list(account = account, ceiling = ceiling, show = as_array(show), delivery = delivery)),
      clock = function() call("budget.clock", list()),
      confirmClock = function() call("budget.confirmClock", list()),
      audit = function() call("budget.audit", list())
    ),
    audit = list(
      entries = function(from = NULL, to = NULL, limit = NULL, types = NULL, job = NULL, dataset = NULL, actor = NULL, since = NULL, until = NULL, waitSeconds = NULL) call("audit.entries", list(from = from, to = to, limit = limit, types = as_array(types), job = job, dataset = dataset, actor = actor, since = since, until = until, waitSeconds = waitSeconds)),
      show = function(index) call("audit.show", list(index = index)),
      checkpoint = function(member = NULL) call("audit.checkpoint", list(member = member)),
      policy = function(member = NULL) call("audit.policy", list(member = member)),
      witnesses = function() call("audit.witnesses", list()),
      export = function(from = NULL, to = NULL, knownSizes = NULL) call("audit.export", list(from = from, to = to, knownSizes = as_array(knownSizes))),
      leaves = function(from, to) call("audit.leaves", list(from = from, to = to)),
      prove = function(index) call("audit.prove", list(index = index)),
      verify = function() call("audit.verify", list()),
      checks = function() call("audit.checks", list())
    ),
    privacy = list(
      plan = function(epsilon, delta, phases, sitesPerPerson = NULL, strategy = NULL, ratio = NULL) call("privacy.plan", list(epsilon = epsilon, delta = delta, phases = as_array(phases), sitesPerPerson = sitesPerPerson, strategy = strategy, ratio = ratio)),
      cost = function(dataset, samplingProbability, noiseMultiplier, rounds, sitesPerPerson = NULL) call("privacy.cost", list(dataset = dataset, samplingProbability = samplingProbability, noiseMultiplier = noiseMultiplier, rounds = rounds, sitesPerPerson = sitesPerPerson)),
      forecast = function(dataset, windowDays = NULL) call("privacy.forecast", list(dataset = dataset, windowDays = windowDays)),
      exhaustion = function(windowDays = NULL) call("privacy.exhaustion", list(windowDays = windowDays)),
      optimize = function(epsilon, delta, records, parameters, sitesPerPerson = NULL, utilityLimit = NULL, clipping = NULL, largestWork = NULL, samplingProbabilities = NULL, rounds = NULL, frontier = NULL) call("privacy.optimize", list(epsilon = epsilon, delta = delta, records = records, parameters = parameters, sitesPerPerson = sitesPerPerson, utilityLimit = utilityLimit, clipping = as_array(clipping), largestWork = largestWork, samplingProbabilities = as_array(samplingProbabilities), rounds = as_array(rounds), frontier = as_array(frontier))),
      audit = function(dataset, spec, attacker = NULL, canaries = NULL, rounds = NULL, participants = NULL, corruption = NULL, significance = NULL) call("privacy.audit", list(dataset = dataset, spec = as_object(spec), attacker = attacker, canaries = canaries, rounds = rounds, participants = participants, corruption = corruption, significance = significance))
    ),
    compliance = list(
      status = function(job = NULL, account = NULL, federation = NULL, from = NULL, to = NULL, laws = NULL, observe = NULL) call("compliance.status", list(job = job, account = account, federation = federation, from = from, to = to, laws = as_array(laws), observe = observe)),
      attest = function(attestation, role, documentSha256, reference = NULL, expiresAt = NULL) call("compliance.attest", list(attestation = attestation, role = role, documentSha256 = documentSha256, reference = reference, expiresAt = expiresAt)),
      withdraw = function(attestation) call("compliance.withdraw", list(attestation = attestation)),
      profile = function(name, country, roles, contact) call("compliance.profile", list(name = name, country = country, roles = as_array(roles), contact = contact)),
      applicability = function(subject, excludedBecause = NULL) call("compliance.applicability", list(subject = subject, excludedBecause = excludedBecause)),
      agreement = function(member, documentSha256, country, validFrom, expiresAt, reference = NULL, transferInstrument = NULL) call("compliance.agreement", list(member = member, documentSha256 = documentSha256, country = country, validFrom = validFrom, expiresAt = expiresAt, reference = reference, transferInstrument = transferInstrument)),
      review = function(through, documentSha256, reference = NULL) call("compliance.review", list(through = through, documentSha256 = documentSha256, reference = reference)),
      records = function(kind, job = NULL, after = NULL, limit = NULL) call("compliance.records", list(kind = kind, job = job, after = after, limit = limit)),
      report = function(job = NULL, account = NULL, federation = NULL, from = NULL, to = NULL, laws = NULL, format = NULL, table = NULL, logSize = NULL) call("compliance.report", list(job = job, account = account, federation = federation, from = from, to = to, laws = as_array(laws), format = format, table = table, logSize = logSize))
    ),
    processing = list(
      state = function(dataset, statement) call("processing.state", list(dataset = dataset, statement = as_object(statement))),
      show = function(dataset) call("processing.show", list(dataset = dataset))
    ),
    request = list(
      open = function(law, right, receivedOn = NULL, dataset = NULL) call("request.open", list(law = law, right = right, receivedOn = receivedOn, dataset = dataset)),
      extend = function(reference) call("request.extend", list(reference = reference)),
      close = function(reference, outcome) call("request.close", list(reference = reference, outcome = outcome)),
      list = function() call("request.list", list())
    ),
    erasure = list(
      list = function(dataset) call("erasure.list", list(dataset = dataset)),
      show = function(dataset) call("erasure.show", list(dataset = dataset)),
      order = function(dataset, reference = NULL, shared = NULL) call("erasure.order", list(dataset = dataset, reference = reference, shared = shared)),
      retrain = function(job, start = NULL) call("erasure.retrain", list(job = job, start = start))
    ),
    alert = list(
      list = function(resolved = NULL) call("alert.list", list(resolved = resolved)),
      resolve = function(id) call("alert.resolve", list(id = id)),
      test = function(route = NULL) call("alert.test", list(route = route)),
      retry = function(route = NULL) call("alert.retry", list(route = route))
    ),
    tuning = list(
      start = function(spec, tuning) call("tuning.start", list(spec = as_object(spec), tuning = as_object(tuning))),
      show = function(tuning) call("tuning.show", list(tuning = tuning))
    ),
    upload = list(
      validate = function(job, file, analysis = NULL, horizons = NULL, mapping = NULL, sheet = NULL, decimal = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL, by = NULL, where = NULL, thresholds = NULL, weights = NULL, against = NULL, againstColumn = NULL, accept = NULL, report = NULL) call("upload.validate", list(job = job, file = as_object(file), analysis = analysis, horizons = as_array(horizons), mapping = as_object(mapping), sheet = sheet, decimal = decimal, dateFormat = dateFormat, missingValues = missingValues, formats = as_object(formats), encoding = encoding, layout = as_array(layout), by = by, where = where, thresholds = as_array(thresholds), weights = weights, against = against, againstColumn = againstColumn, accept = accept, report = report)),
      predict = function(job, file, analysis = NULL, horizons = NULL, mapping = NULL, sheet = NULL, decimal = NULL, dateFormat = NULL, missingValues = NULL, formats = NULL, encoding = NULL, layout = NULL, threshold = NULL, accept = NULL) call("upload.predict", list(job = job, file = as_object(file), analysis = analysis, horizons = as_array(horizons), mapping = as_object(mapping), sheet = sheet, decimal = decimal, dateFormat = dateFormat, missingValues = missingValues, formats = as_object(formats), encoding = encoding, layout = as_array(layout), threshold = threshold, accept = accept))
    ),
    token = list(
      create = function(name, role, expiresInDays = NULL) call("token.create", list(name = name, role = role, expiresInDays = expiresInDays)),
      list = function() call("token.list", list()),
      rotate = function(token) call("token.rotate", list(token = token)),
      revoke = function(id) call("token.revoke", list(id = id))
    ),
    dashboard = list(
      link = function(role = NULL, origin = NULL) call("dashboard.link", list(role = role, origin = origin))
    ),
    session = list(
      list = function() call("session.list", list()),
      revoke = function(id) call("session.revoke", list(id = id))
    )
  )
}
