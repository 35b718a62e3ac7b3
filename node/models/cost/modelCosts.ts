/**
 * Works out the privacy cost of all that a model contains: its training, the measurement of its schema, the releases
 * that chose its settings, and the same for each model that it descends from.
 *
 * Every figure comes from this node's own ledger and store, and none from the submitter. Nothing is stored with the
 * model, so the models of earlier releases get their cost too.
 */
import { disclosureOf, traitsOf } from "#src/catalog/techniques.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import type { SchemaSources } from "#src/data/fieldSources.ts";
import type { PrivacyGuarantee } from "#src/jobs/traits.ts";
import type { CostPart, ModelCost } from "#src/learning/formats/modelCostSchema.ts";
import {
	addToEach,
	type ComposedGuarantee,
	composeGuarantees,
	type Guarantee,
} from "#src/privacy/budget/composition.ts";
import { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import type { Loss } from "#src/privacy/budget/loss.ts";
import { unitOf } from "#src/privacy/budget/units.ts";
import type { Budgets } from "../../budget/budgets.ts";
import { listOwnReleases } from "../../data/measuring/schemaMeasurements.ts";
import { SchemaHistory } from "../../data/schemaHistory.ts";
import type { Store } from "../../store/index.ts";
import type { KeptModel } from "../keptModels.ts";
import { isFinished, type LoadedModel, type RecordedModels } from "../recordedModels.ts";
import { factsOf } from "../records.ts";
import type { StartingModels } from "../startingModels.ts";
import { type ReadSpec, reconstructSchemaOrigin } from "./earlierSchemas.ts";
import { FileTrainings } from "./fileTrainings.ts";
import { type ReleaseStore, type Releases, readReleases } from "./releases.ts";
import { findSchemaOrigin } from "./schemaOrigin.ts";
import { findSettingsOrigin } from "./settingsOrigin.ts";
import type { Origin, Source, TracedJob } from "./source.ts";
import { findStart, TrainedBy } from "./trainedBy.ts";

export interface CostOptions {
	readonly store: ReleaseStore & Pick<Store, "collection" | "audit">;
	/** Without the ledger, the parts' epsilons are added up. */
	readonly budgets?: Pick<Budgets, "ledger" | "spendingOf">;
	readonly readSpec?: ReadSpec;
}

/** What a job took from earlier releases. It is settled by the time that the job has a model. */
interface JobOrigin extends Origin {
	/** The local job that trained its starting model. */
	readonly parent: string | undefined;
	/** Absent if a release up to 0.4.0 registered or measured its schema. */
	readonly schemaSources?: SchemaSources | undefined;
}

type CostedModel = LoadedModel & Partial<Pick<KeptModel, "isEarlier" | "isBest">>;

/** States the measurement of a job that has no delta of its own. */
const USUAL_DELTA = 1e-6;

export class ModelCosts {
	readonly fileTrainings: FileTrainings;
	readonly #options: CostOptions;
	readonly #ledger: BudgetLedger;
	readonly #recorded: RecordedModels;
	readonly #starting: StartingModels;
	readonly #trainedBy: TrainedBy;
	readonly #schemas: SchemaHistory;
	readonly #origins = new Map<string, JobOrigin>();
	/** All models of a list share one reading. */
	#reading: Promise<Releases> | undefined;

	constructor(options: CostOptions, recorded: RecordedModels, starting: StartingModels) {
		this.fileTrainings = new FileTrainings(options.store);
		this.#schemas = new SchemaHistory(options.store);
		this.#options = options;
		this.#ledger = options.budgets?.ledger ?? new BudgetLedger();
		this.#recorded = recorded;
		this.#starting = starting;
		this.#trainedBy = new TrainedBy(recorded, options.store.audit);
	}

	async compute(model: CostedModel): Promise<ModelCost> {
		const { promise } = traitsOf(model.spec);
		const own = await this.#toOwnSource(model);
		const origins = await this.#traceOrigins(model);
		const sources = [own, ...listOnce(origins.flatMap((origin) => origin.sources))].map((source) =>
			promise === undefined || source.gap !== undefined || fitsUnit(source, promise)
				? source
				: { ...source, gap: "other_unit" as const },
		);
		const parts = sources.map(toPart);
		if (promise === undefined)
			return {
				status: "not_private",
				parts,
				notProtected: ["anything that the model learned from the records"],
			};

		const notProtected = [...new Set(origins.flatMap((origin) => origin.notProtected))];
		const composable = sources.filter((source): source is Source & Guarantee => source.gap === undefined);
		const limit = await this.fileTrainings.findLimit(model.record.jobId);
		const losses = this.#sumLosses(model, composable);
		const counted = composeGuarantees(composable, losses, limit ?? origins[0]!.planned);
		if (composable.length === sources.length) {
			const total = isCheckpoint(model) ? counted : raiseToLimit(counted, limit);
			return {
				status: "known",
				epsilon: total.epsilon,
				delta: total.delta,
				counted: total,
				parts,
				notProtected,
			};
		}

		const status = sources.some(({ gap }) => gap === "no_noise") ? "unbounded" : "unknown";
		return { status, counted, parts, notProtected };
	}

	/** Returns the sources of a model's schema, or undefined if the node has no record of them. */
	async findSchemaSources(model: LoadedModel): Promise<SchemaSources | undefined> {
		return (await this.#findOrigin(model)).schemaSources;
	}

	async #toOwnSource(model: CostedModel): Promise<Source> {
		const { record, spec, isEarlier, isBest } = model;
		// The best model was chosen by the evaluations of all rounds.
		const paid = isBest && isEarlier ? ((await this.#recorded.ofJob(record.jobId)) ?? model) : model;
		const source = toTrainingSource("training", paid);
		if (source.epsilon === undefined || !isCheckpoint(model)) return source;

		// A checkpoint's metrics were paid for in the round after it.
		const { promise } = traitsOf(spec);
		const spent = await this.#options.budgets?.spendingOf(spec.data.set, record.jobId, promise, record.round);
		return { ...source, epsilon: Math.max(source.epsilon, spent?.heldOut ?? 0) };
	}

	/** Returns the origin of a model's job, and then those of its ancestors, each with that ancestor's training. */
	async #traceOrigins(model: LoadedModel): Promise<Origin[]> {
		let origin = await this.#findOrigin(model);
		const origins: Origin[] = [origin];
		const seen = new Set([model.record.jobId]);
		while (origin.parent !== undefined && !seen.has(origin.parent)) {
			seen.add(origin.parent);
			// The whole job counts, because a model of any round may have been picked after the later ones were seen.
			const parent = (await this.#recorded.ofJob(origin.parent))!;
			const training = toTrainingSource("starting_model", parent);
			origin = await this.#findOrigin(parent);

			const exact =
				training.gap === undefined ? [] : ["anything that a starting model learned without noise"];
			origins.push({
				sources: [training, ...origin.sources],
				notProtected: [...exact, ...origin.notProtected],
			});
		}
		return origins;
	}

	async #findOrigin(model: LoadedModel): Promise<JobOrigin> {
		const { record, spec } = model;
		const known = this.#origins.get(record.jobId);
		if (known !== undefined) return known;

		const { store } = this.#options;
		this.#reading ??= readReleases(store).finally(() => {
			this.#reading = undefined;
		});
		const releases = await this.#reading;
		const ledger = this.#ledger;
		const { account = ledger.account(spec.data.set)?.id, at = record.createdAt } =
			ledger.jobs.firstCharge(record.jobId) ?? {};
		const job = { id: record.jobId, spec, ledger, account, beganAt: at };

		// Another member's description is only a claim.
		const isOwn = factsOf(record).participants === 1 && spec.description !== undefined;
		const terms = isOwn ? await this.fileTrainings.find(spec.data.set, spec.description!) : undefined;
		const delta = terms?.delta ?? traitsOf(spec).promise?.delta ?? USUAL_DELTA;
		const schema = await this.#findSchemaOrigin(job, releases, delta);
		const settings = findSettingsOrigin(job, releases, terms);
		const start = await this.#findStartOrigin(model);

		const all = [schema, settings, start];
		const origin = {
			sources: all.flatMap(({ sources }) => sources),
			notProtected: [...all.flatMap(({ notProtected }) => notProtected), ...listExactResults(model)],
			planned: settings.planned ?? schema.planned,
			parent: start.parent,
			schemaSources: schema.schemaSources,
		};
		this.#origins.set(record.jobId, origin);
		return origin;
	}

	async #findSchemaOrigin(
		job: TracedJob,
		releases: Releases,
		delta: number,
	): Promise<Omit<JobOrigin, "parent">> {
		const { set, description } = job.spec.data;
		const entry = await this.#schemas.find(set, registeredSchemaOf(description), job.beganAt);
		if (entry !== undefined && !entry.isGiven)
			return { ...findSchemaOrigin(job, entry.sources, releases, delta), schemaSources: entry.sources };

		// A person may have copied the schema from a measurement of an earlier release, which no sources name.
		const named = new Set((await this.#schemas.list()).flatMap(({ sources }) => listOwnReleases(sources)));
		const earlier = {
			...releases,
			measurements: releases.measurements.filter(({ id }) => !named.has(id)),
			columnsQueries: releases.columnsQueries.filter(({ id }) => !named.has(id)),
		};
		const { readSpec = async () => undefined } = this.#options;
		const origin = await reconstructSchemaOrigin(job, earlier, readSpec, delta);
		const isOfEarlierRelease = origin.sources.some(({ id }) => id !== undefined);
		return { ...origin, schemaSources: isOfEarlierRelease ? undefined : entry?.sources };
	}

	async #findStartOrigin(model: LoadedModel): Promise<JobOrigin> {
		const hash = findStart(model);
		const parent = hash && (await this.#trainedBy.find(hash));
		if (hash === undefined || parent !== undefined) return { sources: [], notProtected: [], parent };

		// Every trainer's job names the parameters that its code begins with, which are usually random.
		const isImported = (await this.#starting.list()).some((one) => one.hash === hash && one.isImported);
		if (model.spec.model.kind === "trainer" && !isImported) {
			const notProtected = [
				"the initial parameters set by the trainer's code, which the job treats as public",
			];
			return { sources: [], notProtected, parent };
		}
		return {
			sources: [{ kind: "starting_model", id: hash, gap: "unknown" }],
			notProtected: ["anything that was learned by a starting model trained elsewhere"],
			parent,
		};
	}

	/** Returns undefined if the ledger lacks a part, which the filter would then leave out. */
	#sumLosses(model: CostedModel, [own, ...others]: readonly Source[]): Loss[] | undefined {
		const paid = others.filter(({ epsilon }) => epsilon !== 0);
		if (paid.length === 0) return undefined;

		// A running job's ledger is ahead of its model.
		const isBehind = model.model.isCommon && !isFinished(model) && !model.isBest;
		const lastRound = isCheckpoint(model) || isBehind ? model.record.round : undefined;
		const charged = paid.filter(({ loss }) => loss === undefined).map(({ id }) => ({ jobId: id! }));
		const spending = this.#ledger.jobs.sumLosses([{ jobId: own!.id!, lastRound }, ...charged]);
		const common = paid.flatMap(({ loss }) => loss ?? []);
		return spending && addToEach(spending.parts, common);
	}
}

/** A model states the epsilon that its user typed or approved, if its parts stay within it. */
function raiseToLimit(counted: ComposedGuarantee, limit: Guarantee | undefined): ComposedGuarantee {
	const fits = limit !== undefined && counted.epsilon <= limit.epsilon && counted.delta <= limit.delta;
	return fits ? { ...counted, ...limit } : counted;
}

function isCheckpoint({ isEarlier, isBest }: CostedModel): boolean {
	return isEarlier === true && !isBest;
}

function toTrainingSource(kind: CostPart["kind"], { record, spec }: LoadedModel): Source {
	const { promise } = traitsOf(spec);
	if (promise === undefined) return { kind, id: record.jobId, gap: "no_noise" };

	// A model without a recorded spending gets its job's bound.
	const { epsilonSpent: epsilon = promise.epsilon, delta = promise.delta, participants } = factsOf(record);
	const { unit, sitesPerPerson } = unitOf(promise);
	return { kind, id: record.jobId, epsilon, delta, unit, ...(participants > 1 && { sitesPerPerson }) };
}

/** Whether a release protects all that the model's own job does. */
function fitsUnit(
	{ unit, sitesPerPerson = Number.POSITIVE_INFINITY }: Source,
	promise: PrivacyGuarantee,
): boolean {
	const own = unitOf(promise);
	return unit === own.unit && sitesPerPerson >= (own.sitesPerPerson ?? 1);
}

/** A model and its ancestors often share a measurement, which was released only once. */
function listOnce(sources: readonly Source[]): Source[] {
	const findKey = ({ id, gap, kind }: Source, index: number) => id ?? (gap === undefined ? index : kind);
	return [...new Map(sources.map((source, index) => [findKey(source, index), source])).values()];
}

function toPart({ kind, id, epsilon, delta, gap }: Source): CostPart {
	return { kind, ...(id && { id }), ...(epsilon !== undefined && { epsilon, delta }), ...(gap && { gap }) };
}

/** Lists what a job's disclosure statement reveals exactly to other organizations. */
function listExactResults({ record, spec }: LoadedModel): string[] {
	if (factsOf(record).participants === 1 || traitsOf(spec).promise === undefined) return [];
	return disclosureOf(spec)
		.items.filter(({ protection, to }) => protection.kind === "exact" && to.kind !== "own_data_scientists")
		.map(({ what }) => what);
}
