/**
 * The shapes that cross the admin RPC, once: validation, TypeScript types (through
 * `z.infer` in `services.ts`) and the OpenAPI document all come from here.
 *
 * Times are ISO 8601 in UTC, sizes bytes, durations seconds unless the name says
 * otherwise. Parameters refuse unknown keys; results are parsed before they leave, so a
 * field nobody declared never reaches a client.
 */

import { z } from "zod";
import { statedDisclosureSchema } from "../../src/audit/statedDisclosureSchema.ts";
import { checkedForecast, forecast, forecastKeys } from "./jobs/forecast.ts";
import { heldOutMetrics } from "./jobs/metrics.ts";
import { modelFormats } from "./jobs/modelFormats.ts";
import { presentation } from "./jobs/presentation.ts";
import { roles } from "./roles.ts";

export const role = z.enum(roles);

/** A name that people type and files carry: of a federation, data set or token. */
export const shortName = z
	.string()
	.regex(/^[a-z0-9][a-z0-9._-]{0,62}$/, "must be 1-63 of a-z 0-9 . _ - and begin with a letter or digit");
export const peerId = z.string().min(1).max(128);
export const time = z.iso.datetime();
/** Any JSON object; its own schema lives with the protocol that reads it. */
export const jsonObject = z.record(z.string(), z.unknown());

const count = z.int().nonnegative();

export const nodeStatus = z.object({
	peer: peerId,
	organization: z.string(),
	version: z.string(),
	startedAt: time,
	dataDirectory: z.string(),
	/** Multiaddrs the node listens on. */
	addresses: z.array(z.string()),
	/** Training backend in use, e.g. `onnx`. */
	backend: z.string(),
	ready: z.boolean(),
	federation: z.object({ id: z.string(), name: z.string(), charterVersion: count }).nullable(),
	connectedPeers: count,
	runningJobs: count,
	/** Jobs that wait until others have ended, in order. */
	queuedJobs: z.array(z.string()),
	/** What running jobs take of the worker threads. */
	work: z.array(
		z.object({
			job: z.string(),
			/** Tasks handed to the threads and not finished. */
			outstanding: count,
			tasks: count,
			threadSeconds: z.number(),
			longestWaitSeconds: z.number(),
		}),
	),
});

export const doctorReport = z.object({
	healthy: z.boolean(),
	checks: z.array(
		z.object({
			name: z.string(),
			state: z.enum(["ok", "warning", "failed"]),
			detail: z.string(),
			/** What to do, where something is wrong. */
			remedy: z.string().optional(),
		}),
	),
});

const hex = (bytes: number) => z.string().regex(new RegExp(`^[0-9a-f]{${2 * bytes}}$`));

/** A text that the federation signed: an ordinary Ed25519 signature, for anybody to verify. */
export const federationSignature = z.object({
	/** As it was signed, in UTF-8. */
	statement: z.string(),
	/** 64 bytes, hex. */
	signature: hex(64),
	/** 32 bytes, hex. */
	publicKey: hex(32),
});

export const pendingRequest = z.object({
	requestId: z.string(),
	kind: z.enum(["join", "leave", "expel", "amend"]),
	/** The peer the request is about. */
	subject: peerId,
	/** The member that made the request, or the invitation. */
	sponsor: peerId.optional(),
	/** For an expulsion. */
	reason: z.string().optional(),
	organization: z.string().optional(),
	requestedAt: time,
	expiresAt: time.optional(),
	approvals: z.array(peerId),
	rejections: z.array(peerId),
	/** Approvals needed for the next charter version: the quorum. */
	approvalsNeeded: count,
	declaration: jsonObject.optional(),
	/** Of an amendment: each rule that would become another. */
	changes: z.array(z.string()).optional(),
});

export const federationView = z.object({
	id: z.string(),
	name: z.string(),
	charterVersion: count,
	charterHash: z.string(),
	/** This node's standing: a candidate waits for approval. */
	standing: z.enum(["member", "candidate", "former"]),
	members: z.array(
		z.object({ peer: peerId, organization: z.string(), connected: z.boolean(), self: z.boolean() }),
	),
	/** Assumed number f of corrupt members. */
	corruption: count,
	/** q = floor((n + f) / 2) + 1. */
	quorum: count,
	/** How many members may be down while the rest still reaches a quorum: n - q. */
	mayBeDown: count,
	/** One sentence: what the federation is protected against, and how to get more. */
	protection: z.string(),
	pending: z.array(pendingRequest),
	/** The charter's rules as agreed: minimum cohort, aggregation threshold, privacy floor, techniques. */
	rules: jsonObject,
	/** Under the newest version of the charter, once enough members have signed it. */
	signature: federationSignature.optional(),
});

/** A version of the charter, for others to verify. */
export const charterFile = z.object({
	version: count,
	/** Canonical CBOR, hex: its SHA-256 is what the members decided on. */
	charter: z.string(),
	signature: federationSignature.optional(),
});

export const dataset = z.object({
	name: shortName,
	path: z.string(),
	/** Name of the catalog description, or `inline`. */
	description: z.string(),
	rows: count,
	heldOutRows: count,
	features: count,
	/** Number of classes; absent for regression. */
	classes: count.optional(),
	/** The sheet that is read, if the file is an Excel workbook. */
	sheet: z.string().optional(),
	/** Whether its records are read in passes and never held in memory. */
	streamed: z.boolean().optional(),
	/** Whether it was declared as de-identified by HIPAA's safe harbor. */
	safeHarbor: z.boolean().optional(),
	addedAt: time,
});

/** A trainer of the organization's own. */
export const trainerView = z.object({
	name: shortName,
	folder: z.string(),
	/** Of the code in the folder when it was added: SHA-256, hex. */
	code: z.string(),
	addedAt: time,
	/** How the node starts the process; absent where people do. */
	start: z.object({ command: z.array(z.string()), directory: z.string() }).optional(),
	/** Whether a process is attached. */
	attached: z.boolean(),
	records: count.optional(),
	/** What goes under `model` in a job's file. */
	model: jsonObject.optional(),
});

const columnFormat = z.object({
	decimal: z.enum(["point", "comma"]).optional(),
	dateFormat: z.enum(["dmy", "mdy", "ymd"]).optional(),
	missingValues: z.array(z.string()).optional(),
});

export const datasetDetail = dataset.extend({
	/** It is being read for the first time: not registered yet, and counts are missing. */
	reading: z.boolean().optional(),
	columns: z.array(z.object({ name: z.string(), kind: z.string() })),
	/** Public description of its records: bounds, classes, categories. */
	records: jsonObject.optional(),
	jobs: z.array(z.string()),
	/** What the operator stated about its formats: for all columns, and under `formats` for single ones. */
	stated: columnFormat.extend({ formats: z.record(z.string(), columnFormat).optional() }).optional(),
	/** The formats that its columns are read with: for the operator, and nobody else. */
	formats: z.array(columnFormat.extend({ column: z.string() })).optional(),
	/** What may go wrong with it, and what to do. */
	warnings: z.array(z.string()).optional(),
	/** What reading it found, in exact counts: for the operator who registers it, and nobody else. */
	summary: z
		.object({
			rows: count,
			columns: z.array(
				z.object({
					name: z.string(),
					kind: z.string(),
					missing: count,
					/** Cells whose text means nothing in such a column, and the first record with one. */
					unreadable: count,
					firstUnreadable: count.optional(),
					/** Cells beyond the public bounds, or outside the public list. */
					outside: count,
					/** Whether the bounds make one value of several. */
					flattened: z.boolean(),
					/** Where the first such cells are: `lines 4, 9`, or `records 3, 8` in a source without lines. */
					where: z
						.object({ missing: z.string(), unreadable: z.string(), outside: z.string() })
						.partial()
						.optional(),
				}),
			),
			unseenClasses: z.array(z.string()),
		})
		.optional(),
});

/** This node and a peer cannot work together before one of them has upgraded. */
const upgradeNeeded = z.object({
	who: z.enum(["peer", "self"]),
	/** What the newer of the two runs, e.g. `althing 0.2.0`: that or a later release is needed. */
	to: z.string(),
});

export const jobState = z.enum([
	"proposed",
	/** Started, but this node runs as many jobs as it may: begins by itself. */
	"queued",
	"running",
	/** Too few participants or no quorum in reach: goes on by itself. */
	"waiting",
	"completed",
	"failed",
	"aborted",
	"rejected",
]);

export const jobSummary = z.object({
	id: z.string(),
	name: z.string(),
	technique: z.string(),
	techniqueTitle: z
		.string()
		.optional()
		.describe("The technique's name for display, if it is not obvious from `technique`."),
	tracked: z
		.literal(true)
		.optional()
		.describe("Jobs of this technique are reported to MLflow, if that is configured."),
	singleOrganization: z.literal(true).optional().describe("The job runs at this organization only."),
	dataset: z.string().optional(),
	state: jobState,
	/** This organization's decision. */
	decision: z.enum(["pending", "accepted", "rejected"]),
	proposer: peerId,
	createdAt: time,
	/** Rounds agreed so far, and planned. */
	round: count,
	rounds: count,
	/** Why it failed, waits or was rejected. */
	reason: z.string().optional(),
});

export const roundView = z.object({
	round: count,
	attempt: count,
	/** None in a job without a coordinator, whose cohort is this node and its neighbours. */
	term: count.optional(),
	coordinator: peerId.optional(),
	cohort: z.array(peerId),
	survivors: z.array(peerId),
	/** Proven, up to this round, to have broken the rules of its screening: out of the job's sums. */
	excluded: z.array(peerId).optional(),
	/** Robustness in the clear: survivors whose vectors the rule left out. */
	leftOut: z.array(peerId).optional(),
	trainingLoss: z.number().optional(),
	/** Of the model that the round started from. */
	...heldOutMetrics.shape,
	/** Spent by the job so far at this organization. */
	epsilonSpent: z.number().nonnegative(),
	bytesSent: count,
	bytesReceived: count,
	seconds: z.number().nonnegative(),
	finishedAt: time,
});

/** What is not given is measured, or assumed as the answer says. */
export const jobPlanRequest = z.strictObject({
	spec: jsonObject,
	/** Of the largest organization. */
	records: z.int().min(1).max(1e9).optional(),
	roundTripMs: z.number().min(0).max(60_000).optional(),
	megabitsPerSecond: z.number().min(0.01).max(1e6).optional(),
	...forecastKeys,
});

export const jobPlan = z.object({
	/** Of a training: how good its model will be, or why that cannot be told. */
	forecast: forecast.optional(),
	noForecast: z.string().optional(),
	/** That the job has, or would have; absent where none can carry it out. */
	protocol: z.string().optional(),
	/** Whether its file leaves the choice to whoever proposes it. */
	isChosen: z.boolean(),
	participants: count,
	records: count,
	roundTripMs: z.number(),
	megabitsPerSecond: z.number(),
	/** The quickest one first; none for a training, which has no choice. */
	protocols: z.array(
		z.union([
			z.object({
				protocol: z.string(),
				seconds: z.number(),
				cpuSeconds: z.number(),
				bytes: z.number(),
				/** Messages one after another. */
				rounds: count,
			}),
			z.object({ protocol: z.string(), refused: z.string() }),
		]),
	),
});

export const jobDetail = jobSummary.extend({
	spec: jsonObject,
	term: count.optional(),
	coordinator: peerId.optional(),
	/** A job without a coordinator: whose models this node takes, with their weights. */
	neighbours: z.array(z.object({ peer: peerId, weight: z.number() })).optional(),
	/** Share by which an exchange brings all models together at least. */
	spectralGap: z.number().optional(),
	participants: z.array(
		z.object({
			peer: peerId,
			organization: z.string(),
			decision: z.enum(["pending", "accepted", "rejected"]),
			reason: z.string().optional(),
			upgrade: upgradeNeeded.optional(),
		}),
	),
	/** What it promises each record over all its rounds; absent for a job without differential privacy. */
	promise: z.object({ mechanism: z.string(), epsilon: z.number(), delta: z.number() }).optional(),
	/** What it reveals, to whom, and under which protection. */
	disclosure: statedDisclosureSchema.optional(),
	/** Keys that other organizations have tested exactly against this organization's records so far. */
	keysQueried: count.optional(),
	/** Of the model that it trains. */
	parameters: count.optional(),
	/** What this organization should know about it. */
	notices: z.array(z.string()).optional(),
	/** While this organization has not decided: what approving it means here. */
	here: z
		.object({
			/** Why it cannot be approved. */
			refusal: z.string().optional(),
			/** Of the data set, as its account states it before the job and after all of its rounds. */
			budget: z
				.object({
					epsilonBefore: z.number().nonnegative(),
					epsilonAfter: z.number().nonnegative(),
					epsilonLimit: z.number().positive(),
					delta: z.number(),
				})
				.optional(),
		})
		.optional(),
	history: z.array(roundView),
	/** Of the model after the last round, once that is evaluated; its `round` equals `rounds`. */
	finalEvaluation: roundView.optional(),
	/** Of a completed job that was planned here before it was proposed. */
	forecast: checkedForecast.optional(),
	/** What its sums are secured by, computed from its participants; once it has begun here. */
	secureSum: z
		.object({
			participants: count,
			cohorts: count.optional(),
			assumedCorrupt: count,
			quorum: count,
			minimumSurvivors: count,
			graph: z.enum(["complete", "ring"]),
			shareHolders: count,
			threshold: count,
			maskedNeighbours: count,
			windowSurvivors: count.optional(),
		})
		.optional(),
	/** Id of the latest model, once a round has been agreed. */
	model: z.string().optional(),
	/** What a query found, once its round has been agreed. */
	answer: jsonObject.optional(),
	presentation: presentation.optional(),
	localMetrics: z
		.literal(true)
		.optional()
		.describe("The job has no global model. Its rounds show this organization's own metrics, without noise."),
});

export const modelFormat = z.enum(modelFormats);

export const modelSummary = z.object({
	id: z.string(),
	job: z.string(),
	name: z.string(),
	round: count,
	parameterCount: count,
	/** Canonical hash of the parameters, hex. */
	hash: z.string(),
	createdAt: time,
	...heldOutMetrics.shape,
	/** Rounds that had made the model that the metrics are of; fewer than `round` only for jobs of older versions. */
	evaluatedRounds: count.optional(),
	epsilon: z.number().nonnegative().optional(),
	delta: z.number().nonnegative().optional(),
});

/** On an organization's own records, without noise. */
const ownFigures = z.object({
	loss: z.number().nonnegative(),
	accuracy: z.number().min(0).max(1),
	/** Regression: in the label's unit. */
	error: z.number().nonnegative().optional(),
});

export const modelDetail = modelSummary.extend({
	/** The architecture as in the job spec. */
	architecture: jsonObject,
	/** Public description of the records that it takes. */
	records: jsonObject.optional(),
	/** Model card, Markdown. */
	card: z.string(),
	/** The federation's, once the job is over. */
	signature: federationSignature.optional(),
	formats: z.array(modelFormat),
	/** This organization's own model, for a job with personalization, and how it does on its own held-out records. */
	personal: z
		.object({
			id: z.string(),
			/** Rounds that had made the common model it was evaluated beside. */
			rounds: count.optional(),
			records: count.optional(),
			personal: ownFigures.optional(),
			common: ownFigures.optional(),
		})
		.optional(),
});

export const importedModel = z.object({
	/** What a job's file names it by. */
	hash: z.string(),
	parameterCount: count,
	/** Of a record. */
	features: count,
	task: z.enum(["regression", "binary", "multiclass"]),
	/** What a job's file says under `model` to go on from it. */
	model: jsonObject,
});

export const modelFile = z.object({
	name: z.string(),
	mediaType: z.string(),
	sizeBytes: count,
	/** SHA-256, hex. */
	sha256: z.string(),
	/** Fetch with GET at this path. */
	path: z.string(),
});

const cell = z.union([z.number(), z.string(), z.boolean(), z.null()]);
/** Cells in the order of the model's columns, or by their names; null for a missing one. */
export const predictedRow = z.union([z.array(cell).min(1), z.record(z.string(), cell)]);

export const predictions = z.object({
	/** What each output is: a class whose probability it is, or the label. */
	names: z.array(z.string()).optional(),
	/** One row of outputs (class probabilities, or the regression value) for each input row. */
	outputs: z.array(z.array(z.number())),
	/** The predicted class of each row, where the model classifies. */
	classes: z.array(z.union([z.string(), z.number()])).optional(),
});

const chargedForAnswer = z.object({ epsilon: z.number().nonnegative(), delta: z.number().nonnegative() });

export const localAnswer = z.object({
	/** Under which the charge stands in the budget. */
	id: z.string(),
	answer: jsonObject,
	/** What the answer costs by itself. */
	charged: chargedForAnswer,
});

/** A tuning of a job's settings on this organization's own records. */
export const tuningView = z.object({
	/** Under which the charge stands in the budget. */
	id: z.string(),
	dataset: z.string(),
	state: z.enum(["running", "done", "failed"]),
	charged: chargedForAnswer,
	/** When the outcome is told: later than it is found, so that the time does not tell how many trials there were. */
	toldAt: time.optional(),
	/** Absent while it runs, and where no trial was made. */
	chosen: z.object({ index: z.int().nonnegative(), settings: jsonObject }).optional(),
	/** Of the chosen trial, noised. */
	score: z.number().optional(),
	/** At 95 %, for the noise in the score and for its being the best of several. */
	scoreInterval: z.tuple([z.number(), z.number()]).optional(),
	/** Why it failed. */
	reason: z.string().optional(),
});

export const localRelease = z.object({
	id: z.string(),
	/** In the order asked. */
	answers: z.array(
		z.object({
			kind: z.string(),
			answer: z.union([z.number(), z.string()]),
			/** With 95 % probability the answer is no farther from the true one; ranks for a quantile, records for a mode. */
			error95: z.number(),
		}),
	),
	/** Why an answer may be further from the true value than its `error95`. */
	warnings: z.array(z.object({ code: z.string(), message: z.string() })).optional(),
	charged: chargedForAnswer,
});

export const peerView = z.object({
	peer: peerId,
	organization: z.string().optional(),
	member: z.boolean(),
	connected: z.boolean(),
	rttMs: z.number().nonnegative().optional(),
	lastSeenAt: time.optional(),
	addresses: z.array(z.string()),
	bytesIn: count,
	bytesOut: count,
	/** Name and version of the software it runs, once it has said so. */
	software: z.string().optional(),
	upgrade: upgradeNeeded.optional(),
});

export const tokenView = z.object({
	id: z.string(),
	name: z.string(),
	role,
	createdAt: time,
	/** `null`: does not expire (only the data directory's own admin token). */
	expiresAt: time.nullable(),
	revokedAt: time.nullable(),
});

/** RFC 9457 problem document, with the dotted error code and its facts beside it. */
export const problemDocument = z.object({
	type: z.string(),
	title: z.string(),
	status: z.int(),
	detail: z.string(),
	code: z.string(),
	facts: z.record(z.string(), z.unknown()),
});

/** One entry of the event stream. `id` grows by one; `type` is dotted, e.g. `job.round`. */
export const nodeEvent = z.object({
	id: count,
	at: time,
	type: z.string(),
	job: z.string().optional(),
	data: jsonObject,
});
