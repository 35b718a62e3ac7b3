/**
 * Differentially private queries on a local dataset. Each query is planned, then charged, and only then
 * answered.
 */

import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { describedColumns, effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { derivationKeys } from "#src/data/features/derivationKeys.ts";
import { withNames } from "#src/data/features/featureColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { freezePrivacyKeys } from "#src/jobs/kernel/frozenKeys.ts";
import { type ContributionBounds, contributionBoundsOf } from "#src/jobs/keys/contributionBounds.ts";
import { publicSizeOf } from "#src/jobs/keys/recordCap.ts";
import { unitMismatch } from "#src/jobs/keys/unitRules.ts";
import { epsilonBounds } from "#src/privacy/accounting/accountant.ts";
import { PARTITIONS } from "#src/privacy/budget/records.ts";
import { withUnit } from "#src/privacy/budget/units.ts";
import type { Released } from "#src/privacy/kernel/opaque.ts";
import { accountedDelta, slackEpsilon } from "#src/privacy/slack.ts";
import type { QueryAnswer } from "#src/techniques/queries/answer.ts";
import { releaseCaveats, withCaveats } from "#src/techniques/queries/caveats.ts";
import { withRoomFor } from "#src/techniques/queries/local.ts";
import { parseQueryRelease, type ReleasedAnswer } from "#src/techniques/queries/release.ts";
import { parseQuerySpec } from "#src/techniques/queries/spec.ts";
import { checkValue } from "#src/yaml/issues.ts";
import { actorOf, type CallContext, tokenHolderOf } from "../../api/call.ts";
import type { JsonObject } from "../../api/common.ts";
import type { LocalAnswer, LocalRelease, QueriedSet, QueryService } from "../../api/data/queries.ts";
import { localReleaseEntry } from "../../budget/auditEntries.ts";
import type { Budgets } from "../../budget/budgets.ts";
import { dataUsed } from "../../data/auditEntries.ts";
import type { Datasets, RegisteredDataset } from "../../data/datasets.ts";
import { chargedTo, spentNotices, withoutSpent } from "../../data/deliveries/selection.ts";
import { rangeField } from "../../data/delivery.ts";
import { padScan } from "../../data/paddedScan.ts";
import { minPublicSize, publicSizes } from "../../data/publicSize.ts";
import type {
	Asked,
	QueriedData,
	Question,
	QuestionAnswer,
	QuestionCost,
} from "../../jobs/tasks/queryWork.ts";
import { answerOf, type WorkerResult, type WorkerTask } from "../../jobs/tasks/trainingTasks.ts";
import type { Store } from "../../store/index.ts";
import type { WorkerPool } from "../../workers/workerPool.ts";

export interface QueriesOptions {
	readonly store: Pick<Store, "mechanismExecutions" | "audit">;
	readonly pool: () => WorkerPool<WorkerTask, WorkerResult>;
	readonly datasets: Datasets;
	readonly budgets: Budgets;
	readonly policy?: { readonly maximumQueryEpsilon?: number | undefined };
}

type Charged = LocalAnswer["charged"];

const USUAL_DELTA = 1e-6;

export class Queries implements QueryService {
	readonly #options: QueriesOptions;

	constructor(options: QueriesOptions) {
		this.#options = options;
	}

	/**
	 * Answers one query with noise.
	 * @throws AlthingError `query.invalid`, `query.unknown_column`, `data.not_found`, `policy.epsilon`,
	 *   `policy.unit`, `policy.many_records`, `budget.exceeded`, all before anything is charged
	 */
	async ask(
		{ query, ...set }: QueriedSet & { readonly query: JsonObject },
		context: CallContext,
	): Promise<LocalAnswer> {
		const parsed = freezePrivacyKeys(parseQuerySpec(query));
		const registered = this.#options.datasets.require(set.dataset);
		const data = queriedData(registered, set);
		const questionOn = (some: RegisteredDataset) =>
			({
				kind: "query",
				spec: withRoomFor(parsed, publicSizeOf(publicSizes(some)), minPublicSize(some)),
			}) as const;
		const chosen = await this.#affordable(registered, data, questionOn, context);
		const question = questionOn(chosen);
		const { id, answer, charged } = await this.#answer(chosen, data, question, context);
		const shown = withCaveats(answer as QueryAnswer, question.spec, schemaOf(data));
		return {
			id,
			answer: plain({ ...shown, ...warningsOn(chosen, shown.warnings) }),
			charged,
			...rangeField(chosen),
		};
	}

	/**
	 * Answers several queries, each with the exponential mechanism.
	 * @throws AlthingError as {@link Queries.ask}
	 */
	async release(
		{ release, ...set }: QueriedSet & { readonly release: JsonObject },
		context: CallContext,
	): Promise<LocalRelease> {
		const spec = parseQueryRelease(release);
		const registered = this.#options.datasets.require(set.dataset);
		const data = queriedData(registered, set);
		const question = { kind: "release", spec } as const;
		const chosen = await this.#affordable(registered, data, () => question, context);
		const { id, answer, charged } = await this.#answer(chosen, data, question, context);
		const released = answer as readonly ReleasedAnswer[];
		const answers = released.map(({ event: _, ...shown }) => shown);
		const { person, warnings } = releaseCaveats(released, spec, schemaOf(data));
		return {
			id,
			answers,
			charged,
			...(person && { person }),
			...warningsOn(chosen, warnings),
			...rangeField(chosen),
		};
	}

	async #answer(
		registered: RegisteredDataset,
		data: QueriedData,
		question: Question,
		{ caller, signal }: CallContext,
	): Promise<{ id: string; answer: Released<QuestionAnswer>; charged: Charged }> {
		const { pool, datasets, budgets, store } = this.#options;
		const dataset = registered.name;
		const { description } = data;
		const mismatch = unitMismatch({ person: boundsOf(question) }, dataset, description);
		if (mismatch !== undefined)
			throw new AlthingError("policy.unit", `The query is refused: ${mismatch}. Nothing was charged.`);
		if (question.kind === "release") datasets.requireInMemory(dataset, "a release of several queries");
		// Checked first, so that an unreadable dataset is not charged.
		await datasets.requireUnchanged(registered);
		const isLoaded = question.kind !== "query";
		await datasets.streams.folders.requireReady(datasets.source(registered), { signal, isLoaded });
		const startedMs = performance.now();
		const { cost, charged, costs } = await this.#priced(data, question);
		const id = `query-${toHex(randomBytes(8))}`;
		const protects = { person: boundsOf(question) };
		const receipt = await budgets.chargeForGood(
			dataset,
			id,
			tokenHolderOf(caller),
			chargedTo(registered, costs),
			protects,
		);
		const subject = { actor: actorOf(caller), job: id, dataset };
		await store.audit.append(dataUsed(registered, "query", subject, description));
		const noised = await padScan(registered, question.spec, async () => {
			const asked: Asked =
				question.kind === "query"
					? { cells: await datasets.streams.sums(datasets.source(registered, description), question.spec) }
					: { dataset: await datasets.records(registered, description) };
			return answerOf(await pool().run({ kind: "answerQuestion", data, question, asked }), "questionAnswer");
		});
		const answer = receipt.release(noised.answer, { promise: { ...protects, ...charged } });
		await Promise.all([
			store.audit.append(
				localReleaseEntry(subject, {
					kind: "query",
					mechanism: cost.mechanism,
					epsilonSpent: charged.epsilon,
				}),
			),
			this.#record(id, dataset, question, cost, charged, performance.now() - startedMs),
		]);
		return { id, answer, charged };
	}

	/** Returns the deliveries that can pay for a question. */
	#affordable(
		whole: RegisteredDataset,
		data: QueriedData,
		questionOn: (dataset: RegisteredDataset) => Question,
		{ caller }: CallContext,
	): Promise<RegisteredDataset> {
		return withoutSpent(
			whole,
			{ budgets: this.#options.budgets, analyst: tokenHolderOf(caller) },
			async (some) => {
				const question = questionOn(some);
				return withUnit((await this.#priced(data, question)).costs, { person: boundsOf(question) });
			},
		);
	}

	/** @throws AlthingError `policy.epsilon` */
	async #priced(data: QueriedData, question: Question) {
		const { pool, policy } = this.#options;
		const { cost } = answerOf(await pool().run({ kind: "costOfQuestion", data, question }), "questionCost");
		const { event, totalVariationDistance: distance } = cost;
		const charged = statedCost(question, event);
		requireWithinPolicy(charged, event, policy?.maximumQueryEpsilon);
		const extraDelta = distance === 0 ? 0 : (1 + Math.exp(slackEpsilon(charged.epsilon))) * distance;
		return { cost, charged, costs: PARTITIONS.map((partition) => ({ partition, event, extraDelta })) };
	}

	/** Records one mechanism execution per charge, which `budget audit` requires. */
	async #record(
		id: string,
		dataset: string,
		question: Question,
		{ mechanism, event }: QuestionCost,
		charged: Charged,
		durationMs: number,
	): Promise<void> {
		const asked =
			question.kind === "query" ? question.spec.kind : question.spec.queries.map(({ kind }) => kind);
		const parameters = plain({ query: asked, event, privacyUnit: question.spec.privacy?.unit ?? "record" });
		for (const partition of PARTITIONS) {
			const execution = `${id}/${partition}`;
			await this.#options.store.mechanismExecutions.put(execution, {
				id: execution,
				budgetId: dataset,
				mechanism,
				parameters: { ...parameters, partition },
				epsilonConsumed: charged.epsilon,
				deltaConsumed: charged.delta,
				utilityMetrics: {},
				durationMs,
				executedAt: new Date().toISOString(),
			});
		}
	}
}

/** Returns the field `warnings` of an answer, with one for deliveries that were left out. */
function warningsOn(
	dataset: RegisteredDataset,
	others: Readonly<LocalRelease["warnings"]> = [],
): Pick<LocalRelease, "warnings"> {
	const spent = spentNotices(dataset.name, rangeField(dataset).deliveries);
	const warnings = [...spent.map((message) => ({ code: "spent_deliveries", message })), ...others];
	return warnings.length === 0 ? {} : { warnings };
}

function boundsOf({ spec }: Question): ContributionBounds | undefined {
	return contributionBoundsOf(spec.privacy ?? {});
}

/** @throws AlthingError `query.invalid`, `data.bad_derivation`, `expression.*` */
function queriedData({ description, columns }: QueriedData, { where, derive }: QueriedSet): QueriedData {
	const keys = checkValue({ where, derive }, derivationKeys, { code: "query.invalid", root: "query" });
	return describedColumns(effectiveSchema(description, keys, "statistics"), columns);
}

/** A dataset's schema, with the file's column names where the schema only counts its columns. */
function schemaOf({ description, columns }: QueriedData): DatasetSchema {
	return { ...description, features: withNames(description.features, columns) };
}

/**
 * Returns the standalone cost of the query as requested. A noise level is converted to epsilon at delta 1e-6.
 */
function statedCost(question: Question, event: QuestionCost["event"]): Charged {
	if (question.kind === "release") return { epsilon: question.spec.epsilon, delta: 0 };
	const { privacy } = question.spec;
	if ("epsilon" in privacy) return { epsilon: privacy.epsilon, delta: privacy.delta ?? 0 };
	return atUsualDelta(event);
}

function atUsualDelta(event: QuestionCost["event"]): Charged {
	return { epsilon: epsilonBounds(event, accountedDelta(USUAL_DELTA)).upper, delta: USUAL_DELTA };
}

/** @throws AlthingError `policy.epsilon` */
function requireWithinPolicy(stated: Charged, event: QuestionCost["event"], limit: number | undefined): void {
	if (limit === undefined) return;
	// Otherwise, a large delta would allow less noise at the same epsilon.
	const { epsilon, delta } = stated.delta > USUAL_DELTA ? atUsualDelta(event) : stated;
	if (epsilon <= limit) return;
	throw new AlthingError(
		"policy.epsilon",
		`The query costs epsilon ${epsilon} at delta ${delta}, and policy.maximumQueryEpsilon allows ${limit}. Use a smaller epsilon or more noise. Nothing was charged.`,
		{ epsilon, maximumQueryEpsilon: limit },
	);
}

/** Returns a JSON copy, without undefined properties. */
function plain(value: object): JsonObject {
	return JSON.parse(JSON.stringify(value)) as JsonObject;
}
