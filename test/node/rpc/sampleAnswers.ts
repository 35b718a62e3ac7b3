/** The values with which the fake services answer, where an example of the result schema is not enough. */

import { AlthingError } from "#crypto/error.ts";
import type { CallContext } from "#node/api/call.ts";
import type { Budget, BudgetAccount, BudgetAudit, BudgetReport } from "#node/api/data/budget.ts";
import type { DatasetDetail } from "#node/api/data/datasets.ts";
import type { OpeningRequest, OpeningView } from "#node/api/federation/decryption.ts";
import type { FederationView, PendingRequest } from "#node/api/federation/membership.ts";
import type { JobDetail, JobSummary } from "#node/api/jobs/jobs.ts";
import type { TrainerView } from "#node/api/jobs/trainers.ts";
import type { Services } from "#node/api/services.ts";
import { rulesSchema } from "#protocols/federation/charter/rules.ts";

const PREVIEW = { differences: [], warnings: [], charterVersion: 1, approvalsNeeded: 1 };

const at = "2026-01-02T03:04:05.000Z";
const modelBytes = new Uint8Array([1, 2, 3, 250]);

const pending: PendingRequest = {
	requestId: "request-1",
	kind: "join",
	subject: "12D3KooWCandidate",
	organization: "Clinic \u001b[31mC",
	requestedAt: at,
	approvals: [],
	rejections: [],
	approvalsNeeded: 3,
};

const federation: FederationView = {
	id: "f1",
	name: "demo",
	charterVersion: 2,
	charterHash: "ab12",
	standing: "member",
	members: [{ peer: "12D3KooWSelf", organization: "Clinic A", connected: true, self: true }],
	corruption: 0,
	quorum: 1,
	mayBeDown: 0,
	neededForRounds: 1,
	protection: "This federation assumes no corrupt member.",
	pending: [pending],
	rules: rulesSchema.parse({}),
};

const openingRequest: OpeningRequest = {
	id: "0f".repeat(32),
	asker: "12D3KooWOther",
	organization: "Clinic B",
	files: [{ name: "model.onnx", sizeBytes: 10 }],
	sealedAt: at,
};

const ownOpening: OpeningView = {
	id: "1f".repeat(32),
	files: openingRequest.files,
	sealedAt: at,
	state: "waiting",
	needed: 2,
	agreed: [{ peer: "12D3KooWSelf", organization: "Clinic A" }],
	waiting: [],
	refused: [],
};

const account: BudgetAccount = {
	account: "digits",
	kind: "dataset",
	epsilon: 8,
	delta: 1e-6,
	composition: "adaptive",
	children: "sequential",
	epsilonSpent: 1.5,
	method: "rdp-filter",
	epsilonDelegated: 0,
	epsilonRemaining: 6.5,
	epsilonLifetime: 1.5,
	period: { number: 0, startedAt: at },
	delegated: false,
	analysts: [],
	openedAt: at,
};

const trainer: TrainerView = {
	name: "ward-cnn",
	folder: "/srv/ward-cnn",
	code: "ab".repeat(32),
	addedAt: "2026-01-02T03:04:05.000Z",
	attached: false,
};

const budget: Budget = {
	...account,
	dataset: "digits",
	chargeCount: 1,
	charges: [
		{
			at,
			job: "job-0001",
			round: 1,
			mechanism: "sampled gaussian",
			partition: "train",
			state: "released",
			epsilonAfter: 1.5,
		},
	],
};

const budgetTime = { clock: "2026-03-01T00:00:00.000Z", trusted: "2026-01-01T00:00:00.000Z", jumped: true };

const auditOfBudgets: BudgetAudit = {
	charges: { total: 1, released: 1, refunded: 0, wasted: 0, open: 0 },
	releases: 1,
	deadAttempts: 0,
	executions: 1,
	differences: [],
	overdrawn: [],
};

const reportOfBudgets: BudgetReport = {
	rows: [
		{
			dataset: "digits",
			job: "job-0001",
			mechanism: "sampled gaussian",
			partition: "train",
			charges: 3,
			released: 2,
			held: 0,
			refunded: 1,
			firstAt: at,
			lastAt: at,
			epsilon: 1.25,
			method: "pld",
			delta: 1e-6,
			executions: 2,
			durationMs: 1500,
			metrics: { accuracy: 0.9 },
		},
	],
	totals: [{ dataset: "digits", epsilonSpent: 1.5, method: "rdp-filter", epsilonPlanned: 1.25, delta: 1e-6 }],
};

const dataset: DatasetDetail = {
	name: "digits",
	path: "/data/digits.csv",
	description: "digits-8x8",
	rows: 100,
	heldOutRows: 20,
	features: 64,
	classes: 10,
	addedAt: at,
	columns: [{ name: "pixel0", kind: "number" }],
	jobs: [],
};

/** A job as the fakes show it at first. */
function sampleJob(): JobDetail {
	return {
		id: "job-0001",
		name: "digits",
		technique: "federated_learning",
		state: "running",
		decision: "accepted",
		proposer: "12D3KooWSelf",
		createdAt: at,
		round: 0,
		rounds: 2,
		spec: { name: "digits" },
		participants: [{ peer: "12D3KooWSelf", organization: "Clinic A", decision: "accepted" }],
		history: [],
	};
}

const notFound = (area: string, name: string) =>
	new AlthingError(`${area}.not_found`, `There is no "${name}".`, { name });

export interface SampleState {
	/** The only job. A test may replace it. */
	job: JobDetail;
	/** What the ledger's audit finds. */
	budgetAudit: BudgetAudit;
	/** The calls of every method that names a service, and those of `data.add` and `job.submit`. */
	readonly calls: { method: string; params: unknown; context: CallContext }[];
}

export function createSampleState(): SampleState {
	return { job: sampleJob(), budgetAudit: auditOfBudgets, calls: [] };
}

type Loaded<Service> = Service extends () => Promise<infer Value> ? Value : Service;

/** Returns the functions of services whose answers tests assert on, or which handlers need. */
export function sampleAnswers(state: SampleState): {
	[Name in keyof Services]?: Partial<Loaded<Services[Name]>>;
} {
	const find = (id: string): JobDetail => {
		if (!state.job.id.startsWith(id)) throw notFound("job", id);
		return state.job;
	};
	const changeJob = async ({ job }: { job: string }): Promise<JobSummary> => find(job);
	const changeBudget = async (params: { account: string }): Promise<BudgetAccount> => {
		if (params.account !== account.account) throw notFound("budget", params.account);
		return account;
	};
	return {
		node: {
			stop: async () => ({ drainSeconds: 0 }),
			status: async () =>
				({
					peer: "12D3KooWSelf",
					organization: "Clinic A",
					version: "0.1.0",
					startedAt: at,
					dataDirectory: "/var/lib/althing",
					addresses: ["/ip4/127.0.0.1/tcp/4001"],
					backend: "onnx",
					ready: true,
					federation: null,
					connectedPeers: 0,
					runningJobs: 0,
					queuedJobs: [],
					work: [],
					// Declared nowhere: must not reach a client.
					identitySeed: "secret",
				}) as Awaited<ReturnType<Services["node"]["status"]>>,
			doctor: async () => ({ healthy: true, checks: [{ name: "clock", state: "ok", detail: "in step" }] }),
		},
		federation: {
			create: async () => federation,
			invite: async () => ({ ticket: "ticket-text", expiresAt: at }),
			join: async (params) => {
				if (params.ticket?.endsWith("bad"))
					throw new AlthingError("federation.invalid_ticket", "The ticket is damaged.");
				return { requestId: "request-2" };
			},
			pending: async () => [pending],
			approve: async ({ requestId }) => {
				if (requestId !== pending.requestId) throw notFound("federation", requestId);
				return pending;
			},
			show: async () => federation,
			rules: async () => ({ charterVersion: 1, file: "minimumCohort: 3\n" }),
			preview: async () => PREVIEW,
			amend: async () => ({ ...PREVIEW, requestId: "request-2" }),
		},
		passes: {
			progress: () => [
				{
					path: "/data/visits",
					runsOn: "ray",
					files: 8,
					filesDone: 2,
					bytes: 8000,
					bytesDone: 2000,
					seconds: 1,
				},
			],
		},
		data: {
			add: async (params, context) => {
				state.calls.push({ method: "data.add", params, context });
				return dataset;
			},
			list: async () => [dataset],
			show: async ({ name }) => {
				if (name !== dataset.name) throw notFound("data", name);
				return dataset;
			},
		},
		jobs: {
			submit: async ({ spec }, context) => {
				state.calls.push({ method: "job.submit", params: spec, context });
				if (spec.name === "costly") {
					throw new AlthingError("policy.refused", "Epsilon 1000 is over this organization's limit of 8.", {
						limit: 8,
					});
				}
				const cannotRun = { code: "budget.exceeded", message: "the budget is spent" };
				if (spec.name === "unaffordable") return { ...state.job, cannotRun };
				return state.job;
			},
			plan: async () => ({
				protocol: "garbled_circuits",
				isChosen: true,
				participants: 3,
				records: 1200,
				roundTripMs: 40,
				megabitsPerSecond: 100,
				protocols: [
					{ protocol: "garbled_circuits", seconds: 0.11, cpuSeconds: 0.02, bytes: 34_430, rounds: 4 },
					{ protocol: "secret_sharing", refused: "too few" },
				],
			}),
			list: async () => [state.job],
			show: async ({ job }) => find(job),
			check: async () => ({ problems: [] }),
			status: async ({ job }) => find(job),
			showsMetrics: async () => true,
			rounds: async ({ job, first }) => ({ history: find(job).history.slice(first), ownFigures: false }),
			approve: changeJob,
			reject: changeJob,
			abort: changeJob,
			keys: async () => undefined,
			resume: async () => {
				throw new AlthingError("budget.exceeded", "The next round would spend more than is left.", {
					left: 0.1,
				});
			},
		},
		models: {
			computeCost: async () => undefined,
			findLimit: async () => undefined,
			list: async () => [],
			show: async ({ job }) => {
				if (!"job-0001".startsWith(job)) throw notFound("model", job);
				return {
					id: "model-1",
					job: "job-0001",
					name: "digits",
					round: 2,
					parameterCount: 650,
					hash: "00ff",
					createdAt: at,
					architecture: { kind: "softmax" },
					records: {
						name: "pairs",
						label: { kind: "class", column: "kind", classes: ["0", "1"] },
						features: { count: 2, bounds: [0, 10], scale: "unit" },
					},
					card: "# digits",
					cost: { status: "not_private" as const, parts: [], notProtected: [] },
					formats: ["onnx", "tfjs"],
				};
			},
			progress: async () => ({ id: "job-0001-r1", job: "job-0001" }),
			artifacts: async ({ model, format }) => {
				if (model !== "model-1") throw notFound("model", model);
				const main = {
					name: `model.${format}`,
					mediaType: "application/octet-stream",
					bytes: modelBytes,
					model,
					job: state.job.id,
				};
				return format === "tfjs"
					? [main, { ...main, name: "weights.bin", bytes: new Uint8Array([9]) }]
					: [main];
			},
			predict: async ({ rows }) => ({
				names: ["0", "1"],
				outputs: rows.map(() => [0.25, 0.75]),
				classes: rows.map(() => 1),
			}),
		},
		jointTrainings: { findings: async () => ({}) },
		federatedValidations: { warnOfOverlap: async () => [] },
		trainers: {
			add: async ({ name, folder }) => ({ ...trainer, name, folder }),
			list: async () => [trainer],
			check: async () => ({ norm: 1, largest: 0.9 }),
			withCode: async (spec) => spec,
			requests: () => [],
			show: async ({ name }) => {
				if (name !== trainer.name) throw notFound("trainer", name);
				return trainer;
			},
		},
		forecasts: { make: async () => ({}), checked: async () => undefined },
		evaluations: {
			evaluate: async () => ({ model: "m-r1", dataset: "digits", records: 100, measures: {} }),
		},
		budgets: {
			show: async ({ dataset: name }) => {
				if (name !== undefined && name !== budget.dataset) throw notFound("budget", name);
				return [budget];
			},
			set: async ({ delta = budget.delta, ...limits }) => ({ ...budget, ...limits, delta }),
			tree: async () => [
				{ ...account, account: "clinic", kind: "organization" },
				{ ...account, parent: "clinic", frozen: "inquiry" },
			],
			open: async (params) => ({ ...account, account: params.account, kind: params.kind }),
			place: changeBudget,
			delegate: changeBudget,
			transfer: async (params) => [account, { ...account, account: params.to }],
			freeze: changeBudget,
			unfreeze: changeBudget,
			expire: changeBudget,
			renew: changeBudget,
			limit: changeBudget,
			report: async () => reportOfBudgets,
			clock: async () => budgetTime,
			confirmClock: async () => ({ ...budgetTime, jumped: false }),
			audit: async () => state.budgetAudit,
		},
		privacy: {
			plan: async ({ epsilon, delta, phases }) => ({
				phases: phases.map(({ name, rounds, sensitivity }) => ({
					name,
					rounds,
					noiseMultiplier: 2,
					sigma: 2 * sensitivity,
					epsilonAlone: epsilon / 2,
				})),
				epsilon,
				delta,
				loss: 4,
			}),
			cost: async ({ rounds }) => ({
				before: 1,
				after: 2,
				cost: 1,
				fits: rounds <= 100,
				delta: 1e-6,
				largestRounds: 100,
			}),
			forecast: async () => ({
				epsilonLimit: 8,
				epsilonSpent: 1.5,
				delta: 1e-6,
				recentCharges: 3,
				exhaustedAt: at,
				course: [{ at, epsilon: 1.5 }],
			}),
			optimize: async ({ records, parameters }) => {
				const best = {
					samplingProbability: 0.1,
					rounds: 100,
					clippingNorm: 1,
					noiseMultiplier: 1.5,
					noiseToSignal: Math.sqrt(parameters) / records,
				};
				return { best, meetsLimit: false, excess: 2, wouldMeet: { records: 2 * records }, frontier: [] };
			},
			// Claims of epsilon 1 do not hold here, others do.
			audit: async ({ spec, canaries, significance }) => {
				const { epsilon } = spec.privacy as { epsilon: number };
				const rate = { measured: 0.5, lower: 0.4, upper: 0.6 };
				return {
					canaries,
					rounds: 2,
					significance,
					delta: 1e-6,
					claimedEpsilon: epsilon,
					epsilonLower: 2,
					violated: epsilon < 2,
					inconclusive: canaries < 100,
					ceiling: { epsilonLower: 5, oneRunEpsilon: 4, gaussianEpsilon: 30 },
					oneRun: { guesses: 100, correct: 90, epsilonLower: 2, refutesClaim: epsilon < 2 },
					independent: {
						epsilonLower: 1,
						gaussianEpsilonLower: 2,
						refutesClaim: epsilon < 2,
						truePositiveRate: rate,
						falsePositiveRate: rate,
					},
				};
			},
		},
		alerts: {},
		uploads: {},
		jobReports: {},
		reports: {},
		registers: {
			statement: async () => ({}),
			erasureWarnings: async () => new Map(),
		},
		openings: {
			list: () => ({ own: [ownOpening], waiting: [openingRequest] }),
			approve: async ({ request }) => {
				if (!openingRequest.id.startsWith(request)) throw notFound("opening", request);
				return openingRequest;
			},
		},
		auditLog: {
			size: 1,
			subtreeHash: async () => new Uint8Array(32),
			latest: async () => [
				{ index: 0, time: "2026-01-02T00:00:00Z", type: "node.stopped", facts: {}, salt: "" },
			],
		} as unknown as Services["auditLog"],
	};
}
