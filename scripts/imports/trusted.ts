/**
 * The files that a privacy guarantee rests on: those that see several units or a sum without noise, or otherwise decide what
 * leaves a node and what it costs. A file belongs to the longest path that has it, here or in untrusted.ts. A place here grants
 * nothing: see kernelBoundary.ts. SECURITY.md is generated from this list.
 */
import { under } from "./paths.ts";

export interface TrustedPart {
	readonly name: string;
	/**
	 * Whether a default path rests on it: `althing train`, DP-SGD, a query, an evaluation or a private study, with default
	 * settings, on local files in memory or streamed, for records or persons.
	 */
	readonly isDefault: boolean;
	/** What must be right in these files. */
	readonly duty: string;
	readonly paths: readonly string[];
}

export const TRUSTED: readonly TrustedPart[] = [
	{
		name: "Kernel",
		isDefault: true,
		duty: "Samples, bounds and adds units, derives each draw of noise, and releases a value only if a durable charge covers its draws.",
		paths: [
			...under("src/privacy/", "kernel/ values"),
			...under("src/jobs/", "kernel/ disclose localJob passes jobCache"),
			...under("src/statistics/", "exactSummation sumOf"),
			...under("node/jobs/tasks/", "roundCharges roundCosts hardLimit"),
		],
	},
	{
		name: "Noise",
		isDefault: true,
		duty: "Encodes sums as integers, samples noise, and counts the shares of it that no attacker knows.",
		paths: [
			...under(
				"src/privacy/",
				"samplers/ mechanisms/recording bulkEncoding fixedPoint stochasticRounding integerNoise",
				"noiseShares signedSums slack",
			),
			...under("src/jobs/", "participation"),
		],
	},
	{
		name: "Ledger",
		isDefault: true,
		duty: "Converts a charge to the account's unit, refuses it past the budget, and refunds only what never opened.",
		paths: ["src/privacy/budget/", ...under("src/jobs/", "charges"), ...under("node/", "budget/")],
	},
	{
		name: "Accountants",
		isDefault: true,
		duty: "Bound the privacy loss of events.",
		paths: [
			...under("src/privacy/", "accounting/ planning/severalSites"),
			...under("src/statistics/", "clamp countWhile distributions elementary gamma normal"),
		],
	},
	{
		name: "Handing records to the kernel",
		isDefault: true,
		duty: "Names the partition and the unit that were read, and lets nothing else of them out.",
		paths: [
			...under(
				"src/techniques/training/",
				"workerTasks local/contribution local/noisedReport local/rehearsal release/metricPacking",
				"release/bufferMeans release/narrow/noisedRing plan/narrowPlan evaluation/finalContribution quality/networkOutputs quality/networkTally",
				"quality/qualitySum",
			),
			...under("src/techniques/queries/", "streamedSums"),
			...under("src/techniques/evaluation/", "heldOutBlocks heldOutPass predictor"),
			...under(
				"src/techniques/study/",
				"workerTasks passes/ rounds/privateSums rounds/studyTable contract/scan",
				"rounds/noisedSums rounds/studyRun",
			),
			...under("node/", "jobs/tasks/ analysis/queries/ models/evaluatedModels"),
		],
	},
	{
		name: "Functions of one unit",
		isDefault: true,
		duty: "Keep nothing from one unit to the next, not even a cache. The kernel bounds whatever else they get wrong.",
		paths: [
			...under("src/techniques/training/", "additive/ automatic/ local/roundStatistic"),
			...under("src/techniques/queries/", "columnGrids queryCells records values quantileTree rowCounts"),
			...under("src/techniques/evaluation/", "groups tallyRule"),
			...under("src/learning/", "measures/ survival/survivalTally survival/survivalForm"),
		],
	},
	{
		name: "Gradient engine",
		isDefault: true,
		duty: "Computes each example's prediction, loss and clipped gradient in a batch, without the other examples.",
		paths: under(
			"src/learning/",
			"engine/ vectors/ architectures batch clipping dropout finite layerParameters layers littleEndian",
			"loss model shapes trainer warmUp gradientCost",
		),
	},
	{
		name: "Private studies' tables",
		isDefault: true,
		duty: "Each analysis prepares a whole table, and must write a unit's vector from that unit's rows alone.",
		paths: [
			...under(
				"src/techniques/study/",
				"cohort/selection cohort/withCohort contract/analysis contract/composition contract/table",
				"formula/ noisyCounts/rowSums privateRegression/ privateSurvival/ tableOne/layout",
				"tableOne/private/ survival/survivalRecords survival/timeGrid regression/families cohort/needs",
				"performance/privateForm performance/evaluation performance/sources/",
			),
			...under("src/learning/performance/", "noised/ binFinder"),
			...under(
				"src/analysis/validation/",
				"studyScorer trainedScorer fitScorer scorer neededColumns packedModel modelShape",
			),
			...under("src/statistics/", "matrices"),
		],
	},
	{
		name: "Units",
		isDefault: true,
		duty: "Encodes and derives each record alone, groups rows by person, splits them stably, and samples them.",
		paths: under("src/", "data/ csv techniques/training/local/localData"),
	},
	{
		name: "Readers",
		isDefault: true,
		duty: "Read each row of a file once, stream and shard the passes, keep sizes coarse, and give overlapping datasets one account.",
		paths: ["node/data/"],
	},
	{
		name: "Measuring for `train`",
		isDefault: true,
		duty: "Estimates a schema with noise and thresholds, pays for it, and leaves the job the rest of the epsilon.",
		paths: [
			"src/privacy/mechanisms/",
			...under("src/techniques/training/job/", "plannedJob epsilonFit"),
			...under("node/", "data/measuring/ analysis/trainAccounts training/"),
		],
	},
	{
		name: "Promise and admission",
		isDefault: true,
		duty: "Derives a job's guarantee, statement and honest participants from what was signed, and holds it to the charter and the policy.",
		paths: [
			...under("src/", "catalog/ yaml/ jobs/ learning/modelKinds"),
			...under(
				"src/techniques/training/",
				"technique disclosure job/privacyChoice job/jobSchema job/jobSpec plan/opaque central/",
				"selection/cohort robustness/robustnessChoice",
			),
			...under("src/techniques/queries/", "technique spec queryJob followedBy"),
			...under("src/techniques/evaluation/", "technique"),
			...under("src/techniques/study/", "technique disclosure job/studyJob"),
			...under("node/", "jobs/admission/ approvals/ config/"),
		],
	},
	{
		name: "Secure aggregation",
		isDefault: true,
		duty: "Hides each input, and opens at most one sum of a round.",
		paths: under("protocols/", "aggregation/ aggregation/inputValidation/participant"),
	},
	{
		name: "Membership and consensus",
		isDefault: true,
		duty: "Decides one charter, one set of participants and one outcome of each round.",
		paths: ["protocols/", "node/federation/"],
	},
	{
		name: "Running jobs",
		isDefault: true,
		duty: "Persists before it sends, sends only released values, and settles charges, also after a restart.",
		paths: [
			...under("node/", "jobs/ machineDriver postponedWork workers/ daemon/ api/oneAtATime api/clock"),
			...under("src/", "json resources uninterrupted"),
		],
	},
	{
		name: "Cryptography",
		isDefault: true,
		duty: "Signs, agrees on keys, masks, shares secrets and encodes canonically.",
		paths: ["crypto/", "node/keystore/"],
	},
	{
		name: "Threshold keys and proofs",
		isDefault: true,
		duty: "Share the federation's key, sign with it, and draw its beacons.",
		paths: [...under("crypto/", "threshold/ proofs/"), "protocols/threshold/", "node/threshold/"],
	},
	{
		name: "Journal",
		isDefault: true,
		duty: "Keeps charges, votes and masks through a crash, for one process, and notices a restored backup.",
		paths: under("node/", "store/ lifecycle/ backup/ recovery/ files"),
	},
	{
		name: "Links and access",
		isDefault: true,
		duty: "Authenticates peers and callers, and shows data scientists and auditors only the listed fields.",
		paths: under("node/", "network/ rpc/ api/call api/roles"),
	},
	{
		name: "Other sources",
		isDefault: false,
		duty: "Read databases, object stores, statistics files, texts and images, and run passes on a cluster.",
		paths: [
			...under("node/", "encoders/ outbound/"),
			...under("node/data/", "cluster/ redcap/ files/statistics/ sources/postgres/ sources/s3/"),
		],
	},
	{
		name: "Attached trainers",
		isDefault: false,
		duty: "Clip each unit's gradient in an organization's own process, check the sums, and confine code that was sent.",
		paths: [
			...under(
				"src/techniques/training/",
				"local/attachedTrainer local/appMessages local/influence local/recordIndices local/trainerMessage",
				"local/uncappedAnswers evaluation/uncappedEvaluation ownLoop/",
			),
			"node/trainers/",
			...under(
				"sdk/python/src/althing_node/",
				"answers.py apps.py dense.py generators.py interruption.py isolation.py packed_digests.py persons.py",
				"remote.py sandbox.py sklearn.py step_seeds.py trainer.py transformers.py uncapped.py xgboost.py torch/ flare/ flower/",
			),
		],
	},
	{
		name: "Other modes of training",
		isDefault: false,
		duty: "State their own sensitivity: organizations as units, compression, correlated or adaptive noise, buffered rounds, personal models, gossip and robust rules.",
		paths: [
			...under(
				"src/techniques/training/",
				"gossip/ underMpc/ robustness/ selection/ local/statedUpdate local/updates local/localSteps",
				"local/localState local/personalModel plan/adaptiveNoise plan/charges plan/compressionPlan",
				"plan/sharedRounds plan/noise/sharedNoisePlan plan/noise/sharedNoiseBound release/bufferedRounds",
				"release/clearUpdate release/roundCompression release/robustUpdate release/sharedUpdate",
				"job/personalizationChoice job/gossipChoice job/scheduleChoice",
			),
			...under(
				"src/",
				"privacy/correlatedNoise/ learning/compression/ learning/localDescent learning/localTraining",
				"learning/optimizer learning/proximalTraining",
			),
			...under("protocols/", "gossip/ aggregation/inputValidation/"),
			...under("node/jobs/runs/training/", "correlatedRounds trainingWork"),
		],
	},
	{
		name: "Boosted trees",
		isDefault: false,
		duty: "Bound a unit's effect on their histograms, and state it.",
		paths: under("src/techniques/", "trees/ training/evaluation/exactEvaluation"),
	},
	{
		name: "Selection",
		isDefault: false,
		duty: "Selects by the exponential mechanism, or among trials.",
		paths: [
			"src/privacy/tuning/",
			...under("src/techniques/", "queries/release", "training/tuning training/tuningScore"),
			"node/analysis/tuning/",
		],
	},
	{
		name: "Exact studies",
		isDefault: false,
		duty: "Have no noise. Their guards and trials refuse sums that single out few records.",
		paths: ["src/techniques/study/", ...under("src/statistics/", "eigen fisher semidefinite")],
	},
	{
		name: "Boosted splines",
		isDefault: false,
		duty: "Have no noise. They send only the sums that their disclosure statement lists.",
		paths: ["src/techniques/boostedSplines/"],
	},
	{
		name: "Protocols with their own noise",
		isDefault: false,
		duty: "MPC, PSI, homomorphic and vertical jobs get records and pay through the kernel, which cannot check their noise.",
		paths: [
			...under("src/techniques/", "mpc/ psi/ homomorphic/ vertical/"),
			...under("protocols/", "mpc/ psi/"),
			...under("crypto/", "mpc/ psi/ homomorphic/ transfer/"),
			...under("node/jobs/runs/", "mpc/ psi/"),
		],
	},
	{
		name: "Exact values for the operator",
		isDefault: false,
		duty: "Read records or local metrics without noise, and must show the results to this organization alone.",
		paths: [
			...under("src/", "analysis/ learning/performance/"),
			...under(
				"node/",
				"analysis/ cli/data/ cli/analyze/ cli/commands/data cli/models/ cli/train/baseline curves/",
				"models/ integrations/ rpc/dashboard/",
			),
		],
	},
];
