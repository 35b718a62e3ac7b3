/**
 * Privacy planning and empirical auditing for the RPC API. Inputs come from the ledger, and a worker thread
 * does the computation. Nothing here charges a budget.
 */

import { AlthingError } from "#crypto/error.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { described } from "#src/jobs/keys/describedRecords.ts";
import { roundEvent } from "#src/privacy/accounting/calibration.ts";
import { selfComposed } from "#src/privacy/accounting/events.ts";
import { periodEndsAt } from "#src/privacy/budget/account.ts";
import type { ChargeView } from "#src/privacy/budget/charges.ts";
import { isChargedTo, newestDelivery } from "#src/privacy/budget/deliveries.ts";
import type { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import { PARTITIONS } from "#src/privacy/budget/records.ts";
import { partitionsOf, withUnit } from "#src/privacy/budget/units.ts";
import type { Strategy } from "#src/privacy/planning/allocation.ts";
import type { BudgetState } from "#src/privacy/planning/forecast.ts";
import { isAutomatic, withDefaultCalibration } from "#src/techniques/training/job/automaticChoice.ts";
import { type ResolvedJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import type { LocalData } from "#src/techniques/training/local/localData.ts";
import { actorOf, type CallContext } from "../../api/call.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import { noDataset } from "../../api/data/datasets.ts";
import type { PrivacyService } from "../../api/data/privacy.ts";
import { isoTime } from "../../budget/budgets.ts";
import { dataUsed } from "../../data/auditEntries.ts";
import type { RegisteredDataset } from "../../data/datasets.ts";
import { publicSizes } from "../../data/publicSize.ts";
import { trainerOf } from "../../data/registered.ts";
import { createWorkerPool, type WorkerPool } from "../../workers/workerPool.ts";
import { checkNetworkJob } from "../networkJob.ts";
import { groupStates } from "./groupStates.ts";
import type { PrivacyResult, PrivacyResults, PrivacyTask } from "./privacyTasks.ts";

export interface PrivacyParts {
	readonly ledger: BudgetLedger;
	readonly auditLog: Pick<AuditLog, "append">;
	readonly datasets: {
		get(name: string): RegisteredDataset | undefined;
		/** Returns the records of an in-memory dataset. */
		parts(dataset: RegisteredDataset, description?: DatasetSchema): Promise<LocalData>;
	};
	readonly nowMs: () => number;
}

const FORECAST_KEPT_MS = 3_600_000;
const DAY_MS = 86_400_000;
const LONGEST_TASK_MS = 3_600_000;
const MAX_AUDITED_ROUNDS = 200;
const AUDITED_PARTICIPANTS = 3;
/** The default limit on epochs in an optimization. */
const DEFAULT_PASSES = 100;

/** When an account's limit will be reached, for each dataset that it covers. */
type Ends = readonly (readonly [dataset: string, atMs: number])[];
type Params<Name extends keyof PrivacyService> = Parameters<PrivacyService[Name]>[0];
type Result<Name extends keyof PrivacyService> = ReturnType<PrivacyService[Name]>;

export class Privacy implements PrivacyService {
	readonly #parts: PrivacyParts;
	readonly #pool: WorkerPool<PrivacyTask, PrivacyResult>;
	/** Cached by account: an open dashboard asks again after every job, which changes only one account. */
	readonly #ends = new Map<string, { readonly basis: string; readonly ends: Ends }>();

	constructor(parts: PrivacyParts) {
		this.#parts = parts;
		// Two dedicated threads, so that planning waits for neither training nor an audit.
		this.#pool = createWorkerPool({
			script: new URL("./privacyWorker.ts", import.meta.url),
			threads: 2,
			mayEndIdle: () => true,
		});
	}

	stop(): Promise<void> {
		return this.#pool.stop();
	}

	async plan(params: Params<"plan">, context: CallContext): Result<"plan"> {
		const { epsilon, delta, phases, strategy, ratio, sitesPerPerson } = params;
		const chosen =
			strategy === "geometric"
				? { kind: strategy, ratio }
				: { kind: strategy === "sensitivity_proportional" ? "sensitivityProportional" : strategy };
		const request = { epsilon, delta, phases, sitesPerPerson, strategy: chosen as Strategy };
		const allocation = await this.#ask("plan", { request }, context);
		return { ...allocation, phases: [...allocation.phases] };
	}

	async cost(params: Params<"cost">, context: CallContext): Result<"cost"> {
		const { dataset, samplingProbability, noiseMultiplier, rounds, sitesPerPerson = 1 } = params;
		const event = roundEvent(samplingProbability, noiseMultiplier, sitesPerPerson);
		const deliveries = newestDelivery(this.#parts.ledger.account(dataset) ?? {});
		const whole = {
			deliveries,
			partition: "train" as const,
			event: selfComposed(event, rounds),
			extraDelta: 0,
		};
		// A person at several participants is charged to both partitions, and the fuller one decides.
		const states = this.#states(dataset).slice(0, sitesPerPerson > 1 ? undefined : 1);
		const answers = await Promise.all(
			states.map((state) => this.#ask("cost", { state, event, rounds }, context)),
		);
		const [before, after] = [
			Math.max(...answers.map((one) => one.before)),
			Math.max(...answers.map((one) => one.after)),
		];
		const largestRounds = Math.min(...answers.map((one) => one.largestRounds));
		// Only the ledger knows about delegations and parent accounts, so it decides.
		const fits = this.#parts.ledger.plans.affords(dataset, withUnit([whole], { person: { sitesPerPerson } }));
		return { before, after, cost: Math.max(0, after - before), delta: states[0]!.delta, largestRounds, fits };
	}

	async forecast(params: Params<"forecast">, context: CallContext): Result<"forecast"> {
		const states = this.#states(params.dataset);
		const task = { states, nowMs: this.#parts.nowMs(), windowMs: params.windowDays * DAY_MS };
		const { course, exhaustedAtMs, ...rest } = await this.#ask("forecast", task, context);
		return {
			...rest,
			epsilonLimit: states[0]!.epsilonLimit,
			delta: states[0]!.delta,
			...(exhaustedAtMs === undefined ? {} : { exhaustedAt: isoTime(exhaustedAtMs) }),
			course: course.map(({ atMs, epsilon }) => ({ at: isoTime(atMs), epsilon })),
		};
	}

	async exhaustion({ windowDays }: Params<"exhaustion">, context: CallContext): Result<"exhaustion"> {
		const nowMs = this.#parts.nowMs();
		const windowMs = windowDays * DAY_MS;
		const since = isoTime(nowMs - windowMs);
		const { ledger } = this.#parts;
		const ends = new Map<string, { atMs: number; limitedBy?: string }>();
		const recent = new Map<string, ChargeView[]>();
		for (const [account, charges] of Map.groupBy(ledger.history(), ({ dataset }) => dataset)) {
			const latest = charges.filter(({ at }) => at > since);
			if (latest.length === 0) continue;
			recent.set(account, latest);
			const states = this.#states(account, charges);
			const summed = states.map(({ charged, ...limits }) => [limits, charged.length, charged.at(-1)?.atMs]);
			const own = await this.#kept(account, [windowMs, summed], async () => {
				const { exhaustedAtMs } = await this.#ask("forecast", { states, nowMs, windowMs }, context);
				return exhaustedAtMs === undefined ? [] : [[account, exhaustedAtMs]];
			});
			for (const [, atMs] of own) ends.set(account, { atMs });
		}
		const isReached = (id: string, atMs: number) => atMs < (periodEndsAt(ledger.account(id)!) ?? Infinity);
		for (const [{ id }, group] of groupStates(ledger, recent)) {
			const basis = [
				windowMs,
				group.accounts,
				group.limits,
				group.recent.length,
				ledger.totals.spent(id).epsilon,
			];
			const shared = await this.#kept(id, basis, async () => {
				const left = await this.#ask("groupForecast", { group, windowMs }, context);
				return [...left].map(([account, leftMs]) => [account, nowMs + leftMs]);
			});
			for (const [account, atMs] of shared) {
				const known = ends.get(account);
				const isLater = known && known.atMs <= atMs && isReached(known.limitedBy ?? account, known.atMs);
				if (!isLater && isReached(id, atMs)) ends.set(account, { atMs, limitedBy: id });
			}
		}
		return {
			accounts: [...ends].map(([account, { atMs, ...by }]) => ({
				account,
				exhaustedAt: isoTime(atMs),
				...by,
			})),
		};
	}

	/** @param grounds the inputs of this account's forecast, other than the time */
	async #kept(account: string, grounds: unknown, forecast: () => Promise<Ends>): Promise<Ends> {
		const basis = JSON.stringify([Math.floor(this.#parts.nowMs() / FORECAST_KEPT_MS), grounds]);
		const known = this.#ends.get(account);
		const ends = known?.basis === basis ? known.ends : await forecast();
		this.#ends.set(account, { basis, ends });
		return ends;
	}

	async optimize(params: Params<"optimize">, context: CallContext): Result<"optimize"> {
		const { frontier, rounds, largestWork, ...rest } = params;
		const request = { ...rest, steps: rounds, largestWork: largestWork ?? DEFAULT_PASSES * params.records };
		const found = await this.#ask("optimize", { request, frontier }, context);
		const { wouldMeet } = found;
		const settingOf = <T extends { steps: number }>({ steps, ...setting }: T) => ({
			...setting,
			rounds: steps,
		});
		return {
			best: settingOf(found.best),
			meetsLimit: found.meetsLimit,
			excess: found.excess,
			...(wouldMeet === undefined ? {} : { wouldMeet }),
			frontier: found.frontier.map(settingOf),
		};
	}

	async audit(params: Params<"audit">, context: CallContext): Result<"audit"> {
		const dataset = this.#parts.datasets.get(params.dataset);
		if (dataset === undefined) throw noDataset(params.dataset);
		if (dataset.streamed !== undefined) throw notInMemory(dataset.name);
		const trainer = trainerOf(dataset);
		if (trainer !== undefined) throw heldBy(trainer, dataset.name);
		const { corruption, attacker, canaries, significance } = params;
		const isAlone = params.spec.technique === "differential_privacy";
		const { participants = isAlone ? 1 : AUDITED_PARTICIPANTS } = params;
		const spec = checkNetworkJob(
			isAlone ? { ...params.spec, technique: "federated_learning" } : params.spec,
			"audit",
		);
		// Applies the job's settings to the local dataset, whichever dataset the job names.
		const data = { ...spec.data, set: dataset.name, description: dataset.description };
		const proposed = withDefaultCalibration({ ...spec, data });
		const resolved = isAlone ? described(proposed) : resolveJobSpec(proposed);
		// The automatic optimizer's last rounds run other code than its first.
		const { rounds = isAutomatic(spec) ? spec.training.rounds : MAX_AUDITED_ROUNDS } = params;
		const { description } = resolved.data;

		const actor = actorOf(context.caller);
		await this.#parts.auditLog.append(dataUsed(dataset, "privacy_audit", { actor }, description));
		const audit = await this.#ask(
			"audit",
			{
				spec: withRoom(resolved, dataset.trainingRows + canaries),
				who: { participants, corruption, minimumSurvivors: participants },
				records: await this.#parts.datasets.parts(dataset, description),
				attacker,
				canaries,
				rounds: Math.min(rounds, spec.training.rounds),
				significance,
			},
			context,
		);

		// There is at most one mislabeled canary for each record, so their number may be the exact size.
		const isCapped = attacker === "model" && dataset.persons === undefined;
		const facts = {
			attacker,
			canaries: isCapped ? Math.min(canaries, publicSizes(dataset).trainingRows) : canaries,
			significance,
			claimedEpsilon: audit.claimedEpsilon,
			violated: audit.violated,
			...(audit.inconclusive && { inconclusive: true as const }),
		};
		await this.#parts.auditLog.append({ type: "observed.attack", actor, dataset: dataset.name, facts });
		return audit;
	}

	/** Returns the ledger state of each partition of a dataset's newest delivery in the current budget period. */
	#states(dataset: string, charges = this.#parts.ledger.history(dataset)): BudgetState[] {
		const { ledger } = this.#parts;
		const account = ledger.account(dataset);
		if (account === undefined) throw noDataset(dataset);
		const { limits, composition, period } = account;
		const { delegated } = ledger.totals.spent(dataset);
		const delta =
			composition === "adaptive" ? limits.delta - delegated.delta : ledger.totals.remaining(dataset).delta;
		const newest = newestDelivery(account);
		const counting = charges
			.filter((charge) => isChargedTo(charge, ...newest))
			.filter(({ state, at }) => state !== "refunded" && at >= period.startedAt);
		// If the split has changed, a record may have been in both partitions.
		const isDealtAnew = ledger.totals.periodQueries(dataset, newest).length === 1;
		const parts = isDealtAnew ? [PARTITIONS] : PARTITIONS.map((partition) => [partition]);
		return parts.map((partitions) => ({
			epsilonLimit: limits.epsilon - delegated.epsilon,
			filterEpsilon: period.filterEpsilon,
			filterWeights: period.filterWeights,
			delta,
			composition,
			charged: counting
				.filter((charge) => partitionsOf(charge).some((partition) => partitions.includes(partition)))
				.map(({ at, event }) => ({ atMs: Date.parse(at), event })),
		}));
	}

	async #ask<Kind extends PrivacyTask["kind"]>(
		kind: Kind,
		task: Omit<Extract<PrivacyTask, { kind: Kind }>, "kind">,
		{ signal }: CallContext,
	): Promise<PrivacyResults[Kind]> {
		// The call's own time limit ends the task through its signal.
		const options = { signal, group: kind, timeoutMs: LONGEST_TASK_MS };
		const result = await this.#pool.run({ kind, ...task } as never, options);
		if (result.kind !== kind) {
			throw new AlthingError(
				"workers.protocol",
				`A worker returned a ${result.kind} result for a ${kind} task.`,
			);
		}
		return result.value as PrivacyResults[Kind];
	}
}

/** Raises the public expected batch size to cover the canaries in addition to the records. */
function withRoom(spec: ResolvedJobSpec, records: number): ResolvedJobSpec {
	const { privacy, training } = spec;
	if (privacy.mechanism !== "distributed_gaussian" || privacy.unit === "client") return spec;
	const expectedBatch = Math.max(training.expectedBatch ?? 1, records * (privacy.samplingRate ?? 1));
	return { ...spec, training: { ...training, expectedBatch } };
}

function notInMemory(name: string): AlthingError {
	return new AlthingError(
		"data.cannot_stream",
		`Dataset ${name} is streamed, and an audit requires its records in memory. Register a subset that fits in memory as a separate dataset.`,
		{ name },
	);
}

function heldBy(trainer: string, name: string): AlthingError {
	return new AlthingError(
		"data.cannot_stream",
		`Dataset ${name} is held by trainer ${trainer}, and an audit requires records that the node can read. Run \`althing trainer check ${trainer}\` to test the trainer's per-record clipping.`,
		{ name, trainer },
	);
}
