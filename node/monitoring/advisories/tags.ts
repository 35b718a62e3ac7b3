/** Tags jobs and datasets for the advisories. A tag follows from public settings, and never from a record. */
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { derivationOf, traitsOf } from "#src/catalog/techniques.ts";
import { rulesOf } from "#src/data/features/embeddedColumns.ts";
import { embeddedColumnsOf } from "#src/data/features/featureColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { hasSumsOfTwo } from "#src/jobs/smallSums.ts";
import { findBehaviors, type RevisedJob } from "#src/techniques/study/contract/revisions.ts";
import { locationOf, type RegisteredDataset } from "../../data/registered.ts";
import type { Tag } from "./list/advisory.ts";
import { RELEASES, type Release } from "./list/releases.ts";

/** A sample is oversized with a chance below 1e-19. A hundredth of this delta has room for ten million of them. */
const TINY_DELTA = 1e-10;
/** The slack in delta grows with e^epsilon, and is negligible below this. */
const HUGE_EPSILON = 10;
const MIN_NORM = 1e-9;

export interface JobProfile {
	readonly tags: readonly Tag[];
	/** The releases that can read the job. */
	readonly readers: readonly Release[];
	/** The hash of the model that it starts from. */
	readonly start?: string | undefined;
	/** Whether its rounds can run before a member is there, and whether each selects only some members. */
	readonly isJoinable: boolean;
	readonly selects: boolean;
}

/** Reads the specification by its keys, which released job files fix. */
export function profileJob(spec: ResolvedSpecification): JobProfile {
	const traits = traitsOf(spec);
	const { promise } = traits;
	const has = (path: string) => valuesAt(spec, path).some(Boolean);
	const is = (path: string, ...wanted: unknown[]) =>
		valuesAt(spec, path).some((value) => wanted.includes(value));
	const calls = (name: RegExp) => valuesAt(spec, "analyses.formula").some((text) => name.test(`${text}`));

	const alone = is("technique", "differential_privacy");
	const trees = is("model.kind", "boosted_trees", "explainable_boosting");
	const trainer = is("model.kind", "trainer");
	// The job does not state its trainer's language, but the R package's fits use this optimizer.
	const isLikeR = is("training.optimizer", "append");
	const sums = !alone && traits.sums !== "none";
	const regressions = ["linear_regression", "logistic_regression"];
	const norms = ["clipping", "activation", "error", "gradient"].flatMap((of) =>
		valuesAt(spec, `privacy.${of}Norm`),
	);

	const tags = tagsWhere({
		job: true,
		federated: !alone,
		alone,
		private: promise !== undefined,
		exact: promise === undefined,
		rows: promise?.person === undefined && !is("privacy.unit", "client"),
		client: is("privacy.unit", "client"),
		sums,
		rounds: traits.rounds > 1 && (sums || is("technique", "federated_learning")),
		pairs: sums && hasSumsOfTwo(spec, traits),
		model: has("model"),
		network: (alone || is("technique", "federated_learning")) && !trees,
		trees,
		trainer,
		likeR: trainer && isLikeR,
		likePython: trainer && !isLikeR,
		code: has("model.bundle"),
		tokens: is("model.layers.kind", "embedding"),
		flare: is("model.loop", "flare"),
		flower: has("model.flower"),
		keepsModels: has("training.keep") || has("training.patience"),
		numericLabel: is("data.description.label.kind", "number"),
		persons: has("data.description.person"),
		personal: has("personalization"),
		gossip: is("training.schedule", "gossip"),
		correlated: is("privacy.correlation", "tree", "banded"),
		unfilledTree: is("privacy.correlation", "tree") && !has("privacy.fillVoidRounds"),
		noisyGaps: is("model.kind", "additive") && !has("model.neutralGaps"),
		cells: is("model.kind", "additive") && has("model.cells"),
		cohortTree: traits.cohortSize !== undefined,
		shared: is("robustness.mode", "secret_sharing"),
		derived: derivationOf(spec, (peer) => peer).length > 0,
		tinyNorm: norms.some((norm) => Number(norm) < MIN_NORM),
		tinyDelta: promise !== undefined && promise.delta < TINY_DELTA,
		hugeEpsilon: promise !== undefined && (promise.epsilon > HUGE_EPSILON || promise.delta < TINY_DELTA),
		query: has("query"),
		proposal: has("followedBy"),
		study: has("analyses"),
		unrevised: has("analyses") && !has("revision"),
		beforeRevision4:
			has("analyses") && !findBehaviors(spec as ResolvedSpecification & RevisedJob).hidesFewMissing,
		beforeEdition5: !is("edition", 5) && !is("revision", 5),
		imputed: has("analyses.impute"),
		offset: has("analyses.offset") || calls(/offset\s*\(/),
		counts: is("analyses.family", "poisson") || calls(/cbind\s*\(/),
		survival: has("analyses.time") || calls(/Surv\s*\(/) || is("program.name", "survival"),
		regression:
			has("analyses.formula") || is("program.name", ...regressions) || is("model.kind", ...regressions),
		program: has("program"),
		mpc: is("technique", "secure_mpc"),
		homomorphic: is("technique", "homomorphic_encryption"),
		perceptron: is("program.name", "perceptron"),
		scoring: is("program.name", "scoring"),
		vertical: is("technique", "vertical_learning"),
		keys: traits.comparesKeys === true || traits.alignment !== undefined,
		psi: is("technique", "psi"),
		sum: is("results.kind", "sum"),
		transfer: is("protocol", "oblivious_transfer"),
	});
	return {
		tags: [...tags, ...tagSchema(spec.data.description)],
		readers: [...RELEASES],
		start: valuesAt(spec, "model.start").find((hash) => typeof hash === "string"),
		isJoinable: traits.joinable,
		selects: traits.selection !== undefined,
	};
}

export function tagDataset(dataset: RegisteredDataset): Tag[] {
	const ofSchema = tagSchema(dataset.description);
	if (!ofSchema.includes("table")) return ofSchema;

	const location = locationOf(dataset);
	// Release 0.1 stored no location for a file that it held in memory, and it held only CSV and IDX files there.
	if (location === undefined) return [...ofSchema, "text"];

	const files = location.kind === "folder" ? location.files : [location];
	const kinds = valuesAt(files, "kind");
	const sheets = valuesAt(files, "format.sheet");
	const statistics = valuesAt(sheets, "statistics");
	const ofSource = tagsWhere({
		text: kinds.includes("csv"),
		parquet: kinds.includes("parquet") || kinds.includes("remote"),
		json: kinds.includes("json"),
		workbook: sheets.length > statistics.length,
		statistics: statistics.length > 0,
		folder: location.kind === "folder",
		remote: valuesAt(files, "credentialsFile").length > 0,
	});
	return [...ofSchema, ...ofSource];
}

function tagSchema(schema: DatasetSchema | undefined): Tag[] {
	const kinds = valuesAt(schema, "features.columns.kind");
	const unrevised = schema ? embeddedColumnsOf(schema.features).filter((one) => rulesOf(one) === 1) : [];
	return tagsWhere({
		table: valuesAt(schema, "features.heldBy").length === 0,
		embedded: kinds.includes("text") || kinds.includes("image"),
		images: kinds.includes("image"),
		words: kinds.includes("text"),
		unrevisedImages: unrevised.some(({ kind }) => kind === "image"),
		unrevisedWords: unrevised.some(({ encoder }) => encoder === undefined),
		unreadable: JSON.stringify(schema ?? {}).includes('"unreadable":"missing"'),
	});
}

function tagsWhere(conditions: Partial<Record<Tag, boolean>>): Tag[] {
	return (Object.keys(conditions) as Tag[]).filter((tag) => conditions[tag]);
}

/** Returns the values at a dotted path, through every item of the lists on the way. */
function valuesAt(root: unknown, path: string): unknown[] {
	let values: unknown[] = [root].flat();
	for (const key of path.split("."))
		values = values.flatMap((value) => (value as Record<string, unknown> | undefined)?.[key] ?? []);
	return values;
}
