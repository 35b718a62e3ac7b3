/**
 * Every field of an RPC result or event that a data scientist or an auditor gets. visibility.ts withholds all others
 * from every role that is not the data's owner.
 *
 * A field may be shown if it does not depend on this organization's records, or if a job's disclosure statement or a
 * charge covers it.
 *
 * | Entry | Meaning |
 * |---|---|
 * | `name` | Shown: a string, number or boolean, or a list of them |
 * | `name{ ... }` | An object or a list of objects, with the entries of its own fields |
 * | `*name` | Shown whole: free-form JSON, whose contents this list cannot check |
 * | `~name` | Exact, so the handler's public value replaces it (publicValues.ts) |
 * | `-name` | Exact, and withheld |
 */

import { COMPARED_MEASURES, MEASURES as MEASURE_NAMES } from "#src/learning/performance/report.ts";

const MEMBER = "peer organization";
const COST = "epsilon delta";
const MESSAGE = "code message";
const RANGE = "deliveries{ first last }";
const UPGRADE = "upgrade{ who to }";
const BROKEN_LINK = `${MESSAGE} pair{ ${MEMBER} } via{ ${MEMBER} } reportedBy remedy`;
const SIGNATURE = "signature{ statement signature publicKey }";
const REVIEW = "differences{ key before after risk } warnings refusal";
const PENDING = `requestId kind subject sponsor replaces memberName reason organization requestedAt expiresAt approvals rejections
	approvalsNeeded awaitedByKey *declaration changes review{ ${REVIEW} }`;
const FILES = "files{ name sizeBytes } sealedAt note";
const OPENING = `id ${FILES} state reason needed agreed{ ${MEMBER} } waiting{ ${MEMBER} } refused{ ${MEMBER} reason } key`;
const ASKED_OPENING = `id asker organization ${FILES}`;

const DATASET = `name path description ~rows ~heldOutRows ~rowsUnit ~persons ~heldOutPersons -statedRecords features classes sheet streamed
	safeHarbor addedAt`;
const FORMAT = "decimal dateFormat missingValues";
const DIFFERENCES = "differences{ part expected found }";
const TRAINER =
	"name folder bundle code addedAt start{ command directory } attached loadingSince remote{ dataset tokenId createdAt expiresAt address } ~records unit *model *learningRateFactors";
const ACCOUNT = `account kind parent sharedBy ${COST} composition children unit sitesPerPerson requiredUnit
	byUnit{ unit epsilon } epsilonSpent method epsilonDelegated epsilonRemaining epsilonLifetime exactResults
	period{ number startedAt endsAt } delegated frozen expiresAt analysts{ analyst name epsilon epsilonSpent }
	frozenBy{ account reason } unattributed openedAt deliveries{ account epsilonSpent epsilonRemaining }`;
const OPERATING_POINT = "samplingProbability rounds clippingNorm noiseMultiplier noiseToSignal";

const PROGRESS = "progress{ phase secondsLeft }";
const HELD = "held{ analyses message part partState }";
const JOB = `id name technique techniqueTitle tracked singleOrganization measuresColumns partOf dataset state decision proposer createdAt
	expiresAt awaited without round rounds finishesEarly ${PROGRESS} reason`;
const DISCLOSURE = `disclosure{ summary status statusReason
	items{ id what details to protection protectionText assumes } keysQueried keysQueriedText }`;
const BUDGET = "budget{ epsilonBefore epsilonAfter epsilonLimit unit delta }";
const FORECAST =
	"measure value band basis restsOn trials participants trainingRecords simulatedRecords madeAt";
/** The statement's `held_out_metrics`. localMetrics.ts has already removed those of this organization alone. */
const METRICS = `evaluationLoss evaluationLossInterval accuracy accuracyInterval meanError meanErrorInterval
	meanErrorMargin tooNoisy lossTooNoisy testRecords countsPersons auc aucInterval concordance concordanceInterval riskHorizon
	majorityAccuracy baselineLoss meanPredicted
	meanPredictedInterval observedRate observedRateInterval roc calibration{ predicted observed interval } r2 r2Interval
	calibrationIntercept calibrationInterceptInterval calibrationSlope calibrationSlopeInterval
	thresholds{ threshold positiveRate{ value interval } sensitivity{ value interval } specificity{ value interval }
	positivePredictiveValue{ value interval } negativePredictiveValue{ value interval } netBenefit{ value interval } treatAll }
	baselineError errorCap gainCap extremeError bias biasInterval meanPrediction meanPredictionInterval meanLabel
	meanLabelInterval namedMetrics{ name value interval } stoppedEarly coversSampling lossCap lossAtCap notFinite
	notMeasured`;
const ROUND = `round attempt term coordinator cohort survivors excluded leftOut fast trainingLoss ${METRICS} epsilonSpent
	bytesSent bytesReceived seconds finishedAt`;
const ROUNDS = `history{ ${ROUND} } finalEvaluation{ ${ROUND} }`;
const PLAN = `hash *job model{ kind reason } reasons exact cost{ ${COST} jobEpsilon jobDelta ledgerEpsilon }`;
const CELL = "interval value *list";
const TABLE = `title columns rows{ ${CELL} }`;
const PRESENTATION = `subject method settings{ label value{ ${CELL} } } derivation{ label value }
	result{ caption warnings{ ${MESSAGE} } values{ label value{ ${CELL} } } tables{ ${TABLE} } summary details{ ${TABLE} }
		sections{ title warnings{ ${MESSAGE} } summary tables{ title columns rows indented } notes caveats *shown *design } models methods }`;
const SCHEDULE = `name *spec every owner nextAt yearlyLimit{ ${COST} } committed{ ${COST} } yearEndsAt
	problem{ ${MESSAGE} } missed runs{ ${COST} submittedAt job state }`;
const MODEL_COST = `status ${COST} counted{ ${COST} method } parts{ kind id ${COST} gap } notProtected`;
const MODEL = `id job name analysis{ number name kind formula } round parameterCount hash createdAt ${METRICS} evaluatedRounds ${COST} unit sitesPerPerson
	cost{ ${MODEL_COST} } erasureWarning`;
const TUNING = `id dataset state charged{ ${COST} } ${RANGE} toldAt chosen{ index *settings } measure score scoreInterval reason`;

const ESTIMATE = "{ value interval }";
const WARNINGS = "erasureWarning unfinishedWarning versionWarning";
const MEASURED = "{ value interval standardError }";
const MEASURES = `measures{ ${MEASURE_NAMES.map((name) => name + MEASURED).join(" ")} }`;
const CURVE = `events ${MEASURES} calibration{ records predicted observed${MEASURED} }`;
const THRESHOLDS = `thresholds{ threshold positiveRate${MEASURED} sensitivity${MEASURED} specificity${MEASURED}
	positivePredictiveValue${MEASURED} negativePredictiveValue${MEASURED} }`;
const PERFORMANCE = `records persons ${CURVE} ${THRESHOLDS} decisionCurve{ threshold netBenefit${MEASURED} treatAll }
	classes{ name ${CURVE} ${THRESHOLDS} } horizons{ time eventFree ${CURVE} }`;
const COMPARED = `measures{ ${COMPARED_MEASURES.map((name) => `${name}{ model other gain${MEASURED} }`).join(" ")} }`;
const PAIRED = `${COMPARED} horizons{ time ${COMPARED} }`;
const REQUEST = "id kind title askedBy askedAt expiresAt summary";
const SHARE = `${COST} exactAnalyses`;
const APPROVAL = `id purpose state members{ ${MEMBER} } dataset columns techniques until limits{ ${SHARE} } used{ ${SHARE} }
	left{ ${SHARE} } grantedBy grantedAt revokedBy revokedAt`;
/** An entry is hashed, so it cannot be filtered. src/audit/entryTypes keeps exact values out of its facts. */
const ENTRY = "index time type actor job dataset *facts salt";
const CHECKPOINT = "size note cosignatures required";
const MISSED_JOB = `id name createdAt submitter columns ${COST} exact`;
const AFFECTED_JOB = "job name state how through model heldBy exportedFiles retraining{ job state } entries";

/** The methods that auditors may call, and data scientists may not. */
const AUDITOR_FIELDS: Readonly<Record<string, string>> = {
	// dataChecks.ts names files and quotes errors only for the operator.
	"node.doctor": `healthy checks{ name state detail remedy brokenLink{ ${BROKEN_LINK} } }`,
	"node.resources": `disk{ state freeBytes sizeBytes } clock{ state now aheadMs members{ peer aheadMs } hasJumped }
		workers{ threads runningTasks waitingTasks } process{ residentBytes cpuSeconds } links{ members reachable quorum neededForRounds }`,
	"node.expiries": "expiries{ rule name detail remedy endsAt }",
	"advisory.list": `complete advisories{ id kind severity canApply affected fixed subject fault remedy
		results{ kind id name version verdict cause } }`,
	"alert.list": `alerts{ id rule severity state summary remedy subject *labels entry resolvable firedAt resolvedAt }
		routes{ name kind destination waiting undeliverable lastDeliveredAt lastError }`,
	"token.list": "tokens{ id name role createdAt expiresAt revokedAt }",
	"session.list": "sessions{ id actor identity role issuer subject openedAt expiresAt }",
	"federation.pending": `pending{ ${PENDING} }`,
	"opening.log": "uses{ at kind id asker organization subject by }",

	"job.curve": `job name rounds{ round isFinal federation{ ${METRICS} } -site -scalars -droppedScalars }
		ownFiguresWithheld notes`,
	// releasedEvaluation.ts fills `records` and `measures` with what the job released.
	"model.evaluate": `model dataset unit records released errorCap testedFit ${WARNINGS} -groups -distance -performance -comparison -against -apparent -notes
		measures{ accuracy${ESTIMATE} auc${ESTIMATE} concordance${ESTIMATE} meanAbsoluteError${ESTIMATE} r2${ESTIMATE}
			-f1 -calibrationError -rootMeanSquaredError }`,

	// inbox.ts adds a study's flag and the warnings about a file only for the data's owner.
	"inbox.list": `requests{ ${REQUEST} }`,
	"inbox.show": `${REQUEST} brief{ name text isQuoted } columns{ name description holds } derivedColumns{ name expression }
		facts{ name text } stated{ name text } warnings -trial needsFile differences{ key before after risk } ${DISCLOSURE}
		refusal ${BUDGET} decisions{ ${MEMBER} decision reason self }
		code{ trainer code request previous files{ path change sizeBytes text difference } } *spec`,
	"approval.list": `approvals{ ${APPROVAL} }`,
	"approval.show": `${APPROVAL} jobs{ id name submitter state share{ ${SHARE} } } notices`,
	"budget.missed": `stage request{ id state detail remedy } takenAt frozen members{ ${MEMBER} reported remark }
		jobs{ id createdAt name dataset ${COST} begunBeforeBackup exact keysQueried charged problem } unregistered schemas
		unattributed{ dataset account reused jobs{ ${MISSED_JOB} } } withoutToken{ ${MISSED_JOB} }`,
	"budget.audit": `charges{ total released refunded wasted open } releases deadAttempts executions
		differences{ ${MESSAGE} jobId round chargeId } overdrawn notices`,

	"audit.entries": `entries{ ${ENTRY} } next size`,
	"audit.show": `entry{ ${ENTRY} } leafHash`,
	"audit.checkpoint": CHECKPOINT,
	"audit.policy": "policy",
	"audit.witnesses": `size signedSize required logs{ ${MEMBER} self member cosignedSize
		alarm{ reason message remedy at known shown logKeys } }`,
	"audit.export": `header to checkpoint{ ${CHECKPOINT} }`,
	"audit.leaves": "lines next",
	"audit.prove": `proof checkpoint{ ${CHECKPOINT} }`,
	"audit.verify": `holds size checkpoints flaw{ ${MESSAGE} }`,
	"audit.checks": "checks{ name state problem progress{ done total } }",

	// Controls, registers and reports are computed from the audit log.
	"compliance.status": `scope{ job account federation from to } asOf logSize integrity{ verified problem }
		organization{ name country roles contact } exactJobs{ job approvedBy text }
		laws{ law title catalogVersion lawStatus *counts result controls{ id law title references{ instrument provision }
			requirement appliesWhen notes state checks{ id evidence method text outcome finding label remedy entries }
			attestations{ id statement role standing filed{ entry by at role expiresAt documentSha256 reference } }
			exclusion{ entry by at reason } } }`,
	"compliance.records": "*records next",
	"compliance.report": "name mediaType logSize sha256 base64",
	"request.list":
		"requests{ reference law right provision dataset receivedOn dueOn isExtended closedOn outcome standing entries }",
	"erasure.show": `removes shared stops{ job name } jobs{ ${AFFECTED_JOB} } retrainable{ job requested{ by start } }
		needsSecondPerson`,
};

/** By method. */
export const RESULT_FIELDS: Readonly<Record<string, string>> = {
	...AUDITOR_FIELDS,
	"node.status": `${MEMBER} version commit{ hash modified } startedAt dataDirectory addresses backend ready
		federation{ id name charterVersion unconfirmed } pausedRenewal diskFull upgrades connectedPeers runningJobs queuedJobs
		brokenLinks{ ${BROKEN_LINK} } carriedLinks{ pair{ ${MEMBER} } sizeBytes }
		work{ job outstanding tasks threadSeconds longestWaitSeconds }`,
	"peer.list": `peers{ ${MEMBER} member connected via rttMs lastSeenAt addresses bytesIn bytesOut software build
		protocolVersion capabilities lacks lackedHere ${UPGRADE} failure{ step address reason advice
		obstacle{ code host port proxy status issuer validFrom validTo skewSeconds } } }`,
	"federation.show": `id name charterVersion charterHash standing members{ ${MEMBER} connected self withoutRecords } corruption
		quorum mayBeDown neededForRounds protection unconfirmed upgrades pending{ ${PENDING} } *rules ${SIGNATURE}`,
	"federation.charter": `version charter ${SIGNATURE}`,
	"federation.rules": "charterVersion file",
	"federation.preview": `${REVIEW} charterVersion approvalsNeeded`,
	"keys.show": `key{ epoch generation charterVersion threshold holders{ ${MEMBER} self ready }
			publicKeys{ signing sealing beacon } since refreshAt earlierThreshold }
		making{ epoch newKey threshold } renewal{ reason since overdue } repairs{ ${MEMBER} since } keyless
		conflict{ epoch reason } convicted{ ${MEMBER} what proof }`,
	"opening.request": OPENING,
	"opening.withdraw": OPENING,
	"opening.list": `own{ ${OPENING} } waiting{ ${ASKED_OPENING} }`,
	"dashboard.link": "url role expiresAt",
	"mlflow.status": "url experiment jobs{ job name state rounds run model reason }",

	"data.list": `datasets{ ${DATASET} }`,
	"data.show": `${DATASET} -fileWarnings -bucketLabels reading columns{ name kind description } *records jobs
		deliveries{ first last addedAt capacity accounts disjoint epsilonSpent epsilonRemaining delta
			-formats -fileFormats -mapping }
		durations{ name unit hasFactor isAsStored } sources{ source{ kind release member } field columns }
		stated{ ${FORMAT} *formats -encoding -layout } mapped warnings -formats -fileFormats -mapping -summary`,
	"data.passes": "~passes",
	"data.offers": `members{ ${MEMBER} self known connected } datasets{ name reference{ ${MEMBER} self }
		parts{ part value } holders{ ${MEMBER} self published warning unit ${DIFFERENCES} *schema } }`,
	"data.schema": `name source publishers{ ${MEMBER} } note *records columns{ name kind description }`,
	"trainer.list": `trainers{ ${TRAINER} }`,
	"trainer.show": TRAINER,
	"trainer.check": "norm ~largest",
	"processing.show": `purpose legalBasis subjects categories specialCategories specialCondition retainUntil transfers
		hipaaPermission sponsor`,
	"erasure.list": `jobs{ ${AFFECTED_JOB} }`,
	"erasure.retrain": `job{ ${JOB} notices } withOwnRecords`,

	"job.submit": `${JOB} ${DISCLOSURE} notices notes cannotRun{ ${MESSAGE} } plan{ ${PLAN} }`,
	"job.check": `notices notes unapprovedNote cannotRun{ ${MESSAGE} } *spec plan{ ${PLAN} }
		problems{ ${MESSAGE} key line analysis{ index message } nextStep{ purpose text *job method *params } }
		schemas{ members{ ${MEMBER} self fit message ${DIFFERENCES} } needed enough summary }
		cost{ participants rounds finishesEarly parameters messageBytes promise{ ${COST} unit sitesPerPerson }
			ring{ bits reason } ${DISCLOSURE} derivation{ label value } ${BUDGET} ledgerEpsilon declaredSize }`,
	"train.plan": `${PLAN} *schema warnings`,
	"train.start": `spent{ description size training } -paused -proposed -delivered
		started{ job dataset plan{ ${PLAN} *schema warnings } epsilonBefore cohortSize }`,
	"job.keys": "-keys",
	"job.plan": `forecast{ ${FORECAST} } noForecast notices protocol isChosen participants records roundTripMs
		megabitsPerSecond protocols{ protocol seconds cpuSeconds bytes rounds refused }`,
	"job.list": `jobs{ ${JOB} } omitted{ completed stopped }`,
	"job.show": `${JOB} submittedBy decidedBy -fileWarnings -bucketNames *spec term coordinator neighbours{ peer weight } spectralGap
		participants{ ${MEMBER} decision reason absentColumns namedCategories{ column values } ${UPGRADE} } promise{ mechanism ${COST} unit sitesPerPerson }
		${DISCLOSURE} earlierVersion
		assumedCorrupt keysQueried parameters ${RANGE} notices here{ refusal ${BUDGET} } ${ROUNDS} localMetrics
		codedNotices{ ${MESSAGE} } limit{ ${COST} }
		resultSplit{ round certifiedHash members{ ${MEMBER} resultHash software build } }
		forecast{ ${FORECAST} outcome{ value interval releasedBy verdict } }
		secureSum{ participants cohorts assumedCorrupt quorum minimumSurvivors graph shareHolders threshold
			maskedNeighbours windowSurvivors } ring{ bits reason }
		coverage{ summary warnings{ ${MESSAGE} } members{ ${MEMBER} extent gap rounds } rounds isPartlySeen
			fewestContributors }
		model modelCost{ ${MODEL_COST} } *answer ${HELD} *partialAnswer presentation{ ${PRESENTATION} }`,
	// Both are made from what `job.show` gives the caller.
	"job.figures": "figures{ title caption svg section }",
	"job.report": "name mediaType base64 warning",
	"job.status": `${JOB} ${HELD} now{ step message cause{ code members needed } round seconds coordinator
		members{ ${MEMBER} connected awaited part } } brokenLinks{ ${BROKEN_LINK} } earlierVersion`,
	"job.rounds": `${ROUNDS} ownFigures`,
	"job.abort": JOB,
	"job.resume": JOB,
	"schedule.add": `${SCHEDULE} ${DISCLOSURE} notices`,
	"schedule.list": `schedules{ ${SCHEDULE} }`,
	"schedule.show": SCHEDULE,
	"schedule.remove": SCHEDULE,

	"model.list": `models{ ${MODEL} }`,
	// A personal model has `rounds` only if the test set has a record.
	"model.show": `${MODEL} *architecture *records task card ${SIGNATURE} formats qualityWarnings unfinishedWarning
		versionWarning checkpoints{ id round hash best ${METRICS} }
		personal{ id -rounds -records -personal -common -measured }`,
	"model.export": `model format files{ name mediaType sizeBytes sha256 path } ${WARNINGS}`,
	"model.predict": `names outputs horizons unpredicted classes outsideCohort warning ${WARNINGS}
		inputGaps{ column unknown unreadable missing learned } inputWarning`,
	"model.proposeEvaluation": JOB,
	"model.proposeValidation": `${JOB} -warnings`,

	// These depend only on the model and on the file that the caller sent.
	"upload.validate": `model task positiveClass weights rows ${PERFORMANCE} ungrouped -overlapsTraining warnings{ ${MESSAGE} } notes
		excluded{ outsideCohort notSelected noPrediction noLabel noComparison } ${WARNINGS}
		against{ ${WARNINGS} } report{ name mediaType base64 warning }
		groups{ name ${PERFORMANCE} comparison{ ${PAIRED} } }
		comparison{ against name -learner -trainingRows records ${PAIRED} decisionCurve{ threshold model other treatAll }
			other{ ${PERFORMANCE} } verdict summary notes }`,
	"upload.predict": `model rows csv warnings{ ${MESSAGE} } ${WARNINGS}`,

	"query.ask": `id *answer charged{ ${COST} } ${RANGE}`,
	"query.release": `id answers{ kind answer error95 } person{ rowsPerPerson sitesPerPerson } warnings{ ${MESSAGE} }
		charged{ ${COST} } ${RANGE}`,
	"tuning.start": TUNING,
	"tuning.show": TUNING,
	"budget.show": `budgets{ ${ACCOUNT} dataset epsilonPlanned chargeCount olderCharges unaffordableJobs changes{ at by change }
		charges{ at job round mechanism partition unit sitesPerPerson state analyst deliveries epsilonAfter } }`,
	"budget.tree": `accounts{ ${ACCOUNT} } notes`,
	"budget.report": `rows{ dataset job spender purpose mechanism partition unit charges released held refunded firstAt
			lastAt ${COST} method executions -durationMs *metrics }
		totals{ dataset unit epsilonSpent method epsilonPlanned delta }`,
	"budget.clock": "clock trusted jumped",
	"privacy.plan": `phases{ name rounds noiseMultiplier sigma epsilonAlone } ${COST} loss`,
	"privacy.cost": "before after cost delta fits largestRounds",
	"privacy.forecast": "epsilonLimit epsilonSpent delta recentCharges exhaustedAt course{ at epsilon }",
	"privacy.exhaustion": "accounts{ account exhaustedAt limitedBy }",
	"privacy.optimize": `best{ ${OPERATING_POINT} } meetsLimit excess wouldMeet{ records epsilon }
		frontier{ ${OPERATING_POINT} epsilon }`,
};

const FAULT = `peer ${MESSAGE} proof`;

/** The fields of `data`, by the type of event. An event of any other type is withheld. */
export const EVENT_FIELDS: Readonly<Record<string, string>> = {
	"job.proposed": "message name submitter",
	"job.approval_wanted": "message name",
	"job.held": "message",
	"job.response": "message peer accept reason",
	"job.state": "state reason",
	// The statement's `trainer_error`.
	"job.trainer_error": "message peer",
	// The statement's `intersection`.
	"job.aligned": "message records",
	"job.coordinator": "message round term coordinator certified",
	"job.stage": "message round attempt stage",
	"job.retry": "message round attempt reason peer",
	"job.results_differ": "message round",
	"job.ring": "message round",
	"job.waits": "message round reason",
	"job.skipped": "message from to",
	"job.withdrawn": `${MESSAGE} round reason`,
	"job.fault": FAULT,
	// processorClock.ts keeps the work on a cohort out of `cpuSeconds`.
	"job.round": `${ROUND} outcome stateHash cpuSeconds rounds ${PROGRESS}`,
	"job.evaluated": `${ROUND} message`,
	"job.personal": "message",
	"data.offers": "message peer",
	"peer.connected": "peer",
	"peer.disconnected": "peer",
	"federation.charter": "version members hash",
	"federation.pending": `requests{ ${PENDING} }`,
	"federation.joined": "version",
	"federation.refused": "by code reason",
	"federation.left": "version expelledFor",
	"federation.fork": "version suspects",
	"federation.fault": FAULT,
	"federation.signed": "message kind version jobId signature publicKey",
	"keys.epoch": "epoch threshold holders hasShare",
	"keys.repair": "peer epoch",
	"keys.fault": FAULT,
	"opening.asked": `message ${ASKED_OPENING}`,
	"opening.progress": `message ${OPENING}`,
	"opening.withdrawn": "message asker id",
	"audit.fault": FAULT,
	"audit.alarm": "message peer reason",
	"audit.disputed": "message peer omitted invented",
	"compliance.control": "message control state before",
	"alert.firing": "alert",
	"alert.resolved": "alert",
	"alert.delivery": "route delivered",
	"stream.gap": "requested oldest",
};
