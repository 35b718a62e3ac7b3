/**
 * The node's side of `althing train`: opens a file's budget account, checks the job before any budget is
 * spent, and charges the schema measurement.
 */

import { encodeCanonical, toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError, hasCode } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { MAX_SPEC_BYTES } from "../../protocols/agreement/messages.ts";
import { checkAnyJob, resolveSpecification } from "../../src/catalog/specification.ts";
import { asProposed, techniqueOf, traitsOf } from "../../src/catalog/techniques.ts";
import { registeredSchemaOf } from "../../src/data/derivation/effectiveSchema.ts";
import { isIdentifierName } from "../../src/data/identifierNames.ts";
import { SAMPLE_TAIL } from "../../src/jobs/kernel/recordReach.ts";
import { gaussian, type PrivacyEvent } from "../../src/privacy/accounting/events.ts";
import { gaussianEpsilon } from "../../src/privacy/accounting/gaussian.ts";
import { PARTITIONS } from "../../src/privacy/budget/records.ts";
import { type Protected, unitOf, withUnit } from "../../src/privacy/budget/units.ts";
import { latticeSlack } from "../../src/privacy/integerNoise.ts";
import { slackEpsilon } from "../../src/privacy/slack.ts";
import { DEFAULT_DELTA } from "../../src/techniques/training/job/openTraining.ts";
import type {
	ModelChoice,
	PlannedJob,
	TrainingRequest,
} from "../../src/techniques/training/job/plannedJob.ts";
import type { TrainService } from "../api/jobs/train.ts";
import type { TrainStartRequest } from "../api/jobs/trainings.ts";
import { RESTART_THE_NODE } from "../api/restartText.ts";
import { localReleaseEntry } from "../budget/auditEntries.ts";
import type { Budgets } from "../budget/budgets.ts";
import { jobPayloadBytes } from "../config/payloads.ts";
import type { NodeConfig } from "../config/schema.ts";
import { dataUsed } from "../data/auditEntries.ts";
import type { Datasets, Reservation } from "../data/datasets.ts";
import { detailOf } from "../data/datasetViews.ts";
import { chargedTo } from "../data/deliveries/selection.ts";
import { headerSchema } from "../data/measuring/headerSchema.ts";
import { listMeasurements, listOwnReleases } from "../data/measuring/schemaMeasurements.ts";
import { type SizeQuery, sizeQueryEvent } from "../data/measuring/sizeQueries.ts";
import { exactSizes, publicSizes, withPublicSizes } from "../data/publicSize.ts";
import type { RegisteredDataset } from "../data/registered.ts";
import { streamNeeds } from "../data/streaming/needs.ts";
import { unregisteredFiles } from "../data/unregisteredFiles.ts";
import { judgeJob } from "../jobs/admission/acceptance.ts";
import { addReopeningAdvice, costsOf, refusalByBudget } from "../jobs/admission/budgetOutlook.ts";
import { requireCharter } from "../jobs/admission/charterFloor.ts";
import { declaredSize, sizedFor } from "../jobs/admission/declaredSize.ts";
import type { Planner } from "../jobs/admission/judgement.ts";
import { filterLimitsOf } from "../jobs/plannedDraft.ts";
import { ownCharter } from "../jobs/singleOrganization.ts";
import { answerOf, type WorkerResult, type WorkerTask } from "../jobs/tasks/trainingTasks.ts";
import type { Store } from "../store/index.ts";
import type { WorkerPool } from "../workers/workerPool.ts";

export interface TrainAccountsOptions {
	readonly self: { readonly peer: PeerId };
	readonly config: NodeConfig;
	readonly store: Pick<Store, "mechanismExecutions" | "audit">;
	readonly pool: WorkerPool<WorkerTask, WorkerResult>;
	readonly datasets: Datasets;
	readonly budgets: Budgets;
}

type Params<Method extends keyof TrainService> = Parameters<TrainService[Method]>[0];
export type OpenedFile = NonNullable<Params<"open">["file"]>;
type Measurement = Params<"charge">["measurement"];

const MECHANISM = "discrete Gaussian with thresholds";
/** An upper bound on the number of noisy counts in a measurement. */
const MAX_COUNTS = 1e9;
const DRAFT = "draft";
/** The group of tasks in the worker pool. */
const PLANS = "plans of files";

export class TrainAccounts implements TrainService {
	readonly #options: TrainAccountsOptions;
	/** Files that were opened and have no schema yet. */
	readonly #reserved = new Map<string, RegisteredDataset>();

	constructor(options: TrainAccountsOptions) {
		this.#options = options;
	}

	/** Starts the threads that will read a file and plan its job, so that they load their code beside the file's own thread. */
	startThreads({
		epsilon,
		delta = DEFAULT_DELTA,
		rounds,
	}: Pick<TrainStartRequest, "epsilon" | "delta" | "rounds">): void {
		const { datasets, pool } = this.#options;
		datasets.streams.startReader();
		if (epsilon === undefined || pool.load().running > 0) return;
		// The real plan reports any failure.
		pool.run({ kind: "planAhead", request: { epsilon, delta, rounds } }, { group: PLANS }).catch(() => {});
	}

	/** Starts the pass that {@link open} needs for a file. It opens no account, and `signal` discards it. */
	readAhead(dataset: string, file: OpenedFile, signal: AbortSignal): void {
		this.#options.datasets.readAhead(buildReservation(dataset, file), signal);
	}

	/** Plans a job on the thread that will check it, where the accountant's results are reused. */
	async planModel(request: TrainingRequest, choice: ModelChoice): Promise<PlannedJob> {
		const answer = await this.#options.pool.run({ kind: "planJob", request, choice }, { group: PLANS });
		return answerOf(answer, "plannedJob").planned;
	}

	async open({ dataset, file, delta = DEFAULT_DELTA }: Params<"open">): ReturnType<TrainService["open"]> {
		if (file !== undefined)
			this.#reserved.set(dataset, await this.#options.datasets.reserve(buildReservation(dataset, file)));
		const opened = await this.#unchanged(dataset);
		const { warnings = [] } = detailOf(opened, { jobs: [] });
		const account = this.#options.budgets.ledger.account(dataset);
		if (account === undefined)
			throw new AlthingError("budget.not_found", `Dataset ${dataset} has no budget.`);
		const { trainingRows: publicTrainingRows } = publicSizes(opened);
		const { datasets } = this.#options;
		const sources = datasets.get(dataset) && (await datasets.findSources(dataset));
		return {
			measurements: listMeasurements(this.#options.budgets.ledger, listOwnReleases(sources), delta),
			publicTrainingRows,
			filter: filterLimitsOf(account),
			hasCapacity: opened.capacity !== undefined,
			warnings,
		};
	}

	async check(
		{ dataset, spec: given, stream, measurement, queryEpsilon, medianEpsilon }: Params<"check">,
		caller: string,
	): Promise<void> {
		const { self, config, datasets, budgets, pool } = this.#options;
		const opened = await this.#unchanged(dataset);
		// A folder that is only reserved was listed a moment ago, and its measurement may already be charged.
		const unread = datasets.get(dataset) && (await unregisteredFiles(datasets, opened));
		if (unread !== undefined)
			throw new AlthingError(
				"usage.invalid",
				`Data folder ${unread}. To add them and repeat the last training, run \`althing train --again ${dataset}\`. To train with different options, run \`althing data extend ${dataset}\` and then \`althing train --data ${dataset}\`.`,
			);
		// The file is no longer the dataset, and the count that sizes the job could read other deliveries than the job.
		if (opened.deliveries !== undefined)
			throw new AlthingError(
				"usage.invalid",
				`These records are registered as dataset ${dataset}, which has since been extended. Repeat its last training with \`althing train --again ${dataset}\`, or train with different options using \`althing train --data ${dataset}\`.`,
			);
		const spec = resolveSpecification(asProposed(checkAnyJob(given)), datasets.get(dataset)?.description);
		if (techniqueOf(spec).alone !== true || spec.data.set !== dataset)
			throw new AlthingError(
				"job.invalid",
				`The job must use technique differential_privacy on dataset ${dataset}.`,
			);
		const specBytes = encodeCanonical(spec as never).length;
		if (specBytes > MAX_SPEC_BYTES) {
			const reason = `the job and its schema take ${specBytes} bytes, and a job has at most ${MAX_SPEC_BYTES}; use fewer columns or categories`;
			throw refused({ code: "job.too_large", reason });
		}
		const charter = ownCharter(self.peer, config.organization.name);
		const sized = withPublicSizes(opened);
		const participation = sizedFor(requireCharter(spec, charter), declaredSize(spec, sized, self.peer));
		let planned: ReturnType<Planner> | undefined;
		const plan: Planner = () => {
			planned ??= pool
				.run({ kind: "plan", spec, participation })
				.then((answer) => techniqueOf(spec).jobPlan(spec, participation, answerOf(answer, "planned").plan));
			return planned;
		};
		const draft = {
			...sized,
			exactSizes: exactSizes(opened),
			description: registeredSchemaOf(spec.data.description!),
		};
		const isStreamed = stream || opened.streamed !== undefined;
		const view =
			datasets.forAdmission(dataset) ??
			(isStreamed ? { ...draft, stream: streamNeeds(draft, config.data.streaming) } : draft);
		const at = new Date().toISOString();
		const { ledger } = budgets;
		const verdict = await judgeJob({
			spec,
			charter,
			policy: config.policy,
			messageBytes: jobPayloadBytes(config.network.limits),
			ledger,
			plan,
			dataset: () => view,
			jobId: DRAFT,
			exactResults: () => 0,
			submitter: self.peer,
			self: self.peer,
			at,
		});
		if (verdict.decision === "refuse")
			throw refused({ ...verdict, reason: addReopeningAdvice(verdict, ledger, { dataset, at }) });
		const before = withUnit(
			[
				...(measurement === undefined ? [] : costsOfMeasurement(measurement)),
				...(queryEpsilon === undefined ? [] : this.#costsOfQuery("count", queryEpsilon)),
				...(medianEpsilon === undefined ? [] : this.#costsOfQuery("rowsPerPerson", medianEpsilon)),
			],
			protectedIn(opened),
		);
		// Each round charges delta for the tail of its sample size, and far less for its noise sampler.
		const extraDelta = 2 * SAMPLE_TAIL * traitsOf(spec).rounds;
		const costs = costsOf(await plan(spec, participation), traitsOf(spec).promise);
		const job = costs.map((cost) => ({ ...cost, extraDelta }));
		const asked = { dataset, jobId: DRAFT, at };
		const whole = {
			dataset,
			jobId: DRAFT,
			costs: chargedTo(opened, [...before, ...job]),
			analyst: self.peer,
			token: caller,
		};
		const refusal =
			refusalByBudget(ledger, { ...asked, costs: chargedTo(opened, before), analyst: caller }) ??
			refusalByBudget(ledger, { ...whole, at, accepted: budgets.commitments.besides(DRAFT) });
		if (refusal !== undefined) throw refused(refusal);
	}

	/** @returns the ID of the measurement in the ledger */
	async charge(
		{ dataset, measurement }: Params<"charge">,
		analyst: string,
		actor = analyst,
	): Promise<string> {
		const { budgets, store } = this.#options;
		const opened = await this.#unchanged(dataset);
		const id = `schema-${toHex(randomBytes(8))}`;
		const costs = costsOfMeasurement(measurement);
		const protects = protectedIn(opened);
		await budgets.chargeForGood(dataset, id, analyst, chargedTo(opened, costs), protects);
		// As for queries, a noise level is reported as epsilon at this delta.
		const delta = 1e-6;
		const epsilon = gaussianEpsilon(measurement.noiseMultiplier, delta);
		for (const { partition, event } of costs) {
			const execution = `${id}/${partition}`;
			await store.mechanismExecutions.put(execution, {
				id: execution,
				budgetId: dataset,
				mechanism: MECHANISM,
				parameters: {
					query: "schema",
					event: { ...event },
					privacyUnit: unitOf(protects).unit,
					partition,
					hidesMissingLabels: true,
				},
				epsilonConsumed: epsilon,
				deltaConsumed: delta + measurement.selectionDelta,
				utilityMetrics: {},
				durationMs: 0,
				executedAt: new Date().toISOString(),
			});
		}
		const subject = { actor, job: id, dataset };
		const { ignore = [], person } = opened.description;
		const everyColumn = headerSchema(dataset, [...opened.columns, ...ignore], { person });
		await store.audit.append(dataUsed(opened, "query", subject, everyColumn));
		await store.audit.append(
			localReleaseEntry(subject, { kind: "query", mechanism: MECHANISM, epsilonSpent: epsilon }),
		);
		return id;
	}

	/** @throws AlthingError `data.not_found`, `data.changed` */
	async #unchanged(name: string): Promise<RegisteredDataset> {
		const { datasets } = this.#options;
		if (datasets.get(name) !== undefined) this.#reserved.delete(name);
		const dataset = this.#reserved.get(name) ?? datasets.require(name);
		await datasets.requireUnchanged(dataset).catch((error: unknown) => {
			if (!hasCode(error, "data.changed") || this.#reserved.has(name)) throw error;
			const remedy = `If the file has grown, \`althing train --again ${name}\` reads it again and repeats the last training.`;
			throw new AlthingError(error.code, `${error.message} ${remedy}`, error.facts);
		});
		return dataset;
	}

	/** @throws AlthingError `query.invalid`, `policy.epsilon` */
	#costsOfQuery(
		kind: SizeQuery,
		epsilon: number,
	): { partition: (typeof PARTITIONS)[number]; event: PrivacyEvent; extraDelta: number }[] {
		const { maximumQueryEpsilon: limit = Number.POSITIVE_INFINITY } = this.#options.config.policy;
		if (epsilon > limit) {
			const reason = `counting the records costs epsilon ${epsilon}, and policy.maximumQueryEpsilon allows ${limit}. Raise that limit in node.yaml and ${RESTART_THE_NODE}`;
			throw refused({ code: "policy.epsilon", reason });
		}
		const event = sizeQueryEvent(kind, epsilon);
		return PARTITIONS.map((partition) => ({ partition, event, extraDelta: 0 }));
	}
}

/** The command reads one organization's file, so other organizations' rows do not matter. */
function protectedIn({ description }: RegisteredDataset): Protected {
	return description.person === undefined ? {} : { person: { sitesPerPerson: 1 } };
}

function costsOfMeasurement({ noiseMultiplier, selectionDelta }: Measurement) {
	const epsilon = slackEpsilon(gaussianEpsilon(noiseMultiplier, selectionDelta));
	const extraDelta = selectionDelta + (1 + Math.exp(epsilon)) * latticeSlack({ length: MAX_COUNTS });
	return PARTITIONS.map((partition) => ({ partition, event: gaussian(noiseMultiplier), extraDelta }));
}

function refused({ code, reason }: { readonly code: string; readonly reason: string }): AlthingError {
	return new AlthingError(code, `The node refuses this training: ${reason.replace(/\.$/, "")}.`);
}

function buildReservation(name: string, file: OpenedFile): Reservation {
	const { path, header, label, person, decimal, encoding, layout, mapping, sheet, stream } = file;
	const only = label ?? header.find((column) => column !== person && !isIdentifierName(column));
	const description = { ...headerSchema(name, header, { only, person: person || undefined }), person };
	return { name, path, description, decimal, encoding, layout, mapping, sheet, stream };
}
