/** Trainings that are refused when they are planned, and are accepted after each change that the message offers. */
import { describe } from "vitest";
import { parse } from "yaml";
import { modelChoices } from "#src/techniques/training/job/plannedJob.ts";
import {
	applyChange,
	buildCategory,
	buildParticipation,
	type Case,
	followRemedies,
	listNames,
	planDraft,
	readNumber,
	repeatColumn,
	resolveDraft,
} from "#test/src/catalog/remedyCases.ts";

const NUMBER = { kind: "number", bounds: [0, 100] };
const SCHEMA = {
	name: "t",
	label: { kind: "class", column: "died", classes: ["0", "1"] },
	features: { scale: "unit", columns: { age: NUMBER, days: NUMBER, ill: { kind: "yes-no" } } },
};
const TRAINING = {
	name: "s",
	data: { set: "t" },
	model: { kind: "logistic_regression" },
	training: { rounds: 10 },
	privacy: { mechanism: "none" },
	schema: SCHEMA,
};
const COLUMNS = "schema.features.columns";
const PRIVATE = { privacy: { mechanism: "distributed_gaussian", epsilon: 1, samplingRate: 1 } };
const HASH = "0".repeat(64);
const TRAINER = { kind: "trainer", name: "own", code: HASH, base: HASH, start: HASH, layout: [["w", [4]]] };
const HELD = { "schema.features": { heldBy: "trainer" } };
const WIDE = { [COLUMNS]: { ...SCHEMA.features.columns, ...repeatColumn(130, "x", NUMBER) } };
const ADDITIVE = { ...PRIVATE, model: { kind: "additive" }, training: undefined };

const useNetwork = (...hidden: number[]) => ({ model: { kind: "multilayer_perceptron", hidden } });
const useMode = (mode: string, keys = {}) => ({ robustness: { mode, ...keys } });
const share = (rule: string, attackers = 1) => useMode("secret_sharing", { rule, attackers });
const gather = (participants: number, keys = {}) => ({ who: buildParticipation(participants, keys) });
/** Changes only the key that a message names. */
const switchMode = (mode: string) => ({ "robustness.mode": mode, "robustness.rule": undefined });
/** Persons may have rows at all 16 participants, which multiplies the noise. */
const WIDESPREAD = {
	"schema.person": "id",
	privacy: { ...PRIVATE.privacy, epsilon: 0.01, delta: 1e-8, unit: "person", sitesPerPerson: 16 },
	...gather(16),
};
const NORM_BOUND = useMode("norm_bound");

const MODELS: readonly Case[] = [
	{
		name: "an embedding of scaled features",
		mistake: {
			"schema.features": { count: 4, bounds: [0, 9], scale: "unit" },
			model: {
				kind: "layers",
				layers: [{ kind: "embedding", vocabulary: 10, units: 2 }, { kind: "flatten" }],
			},
		},
		says: "Set features.scale none in the schema.",
		remedies: [{ "schema.features.scale": "none" }],
	},
	{
		name: "records without a label",
		mistake: { "schema.label": undefined },
		says: "Choose a column with data.label. To train with another organization's labels, use technique vertical_learning.",
		remedies: [
			{ "data.label": "ill" },
			{
				technique: "vertical_learning",
				"schema.key": "id",
				data: { set: "t", records: 100, classes: ["no", "yes"] },
				model: { kind: "split_logistic_regression" },
				training: { epochs: 1 },
			},
		],
	},
	{
		name: "a built-in model for a trainer's records",
		mistake: HELD,
		says: "Use model.kind trainer.",
		remedies: [{ model: TRAINER }],
	},
	{
		name: "a trainer for the node's records",
		mistake: { model: TRAINER },
		says: "Register them as trainer://NAME",
		remedies: [HELD],
	},
	{
		name: "too many curves for a survival model",
		mistake: { ...ADDITIVE, ...WIDE, "data.time": "days", "data.event": "ill" },
		says: "Choose a subset with data.features.",
		remedies: [{ "data.features": listNames(128, "x") }],
	},
	{
		name: "too many curves for a classifier",
		mistake: { ...ADDITIVE, ...WIDE },
		says: "Choose a subset with data.features, or use softmax_regression.",
		remedies: [{ "data.features": listNames(128, "x") }, { "model.kind": "softmax_regression" }],
	},
	{
		name: "too many curves for a regression",
		mistake: { ...ADDITIVE, ...WIDE, "data.label": "days" },
		says: "or use linear_regression.",
		remedies: [{ "model.kind": "linear_regression" }],
	},
	{
		name: "a schema that does not follow from the job's keys",
		mistake: {
			"data.description": { ...SCHEMA, derivation: { from: SCHEMA, where: "age > 50", columns: [] } },
		},
		says: "Leave it out, or state the registered schema.",
		remedies: [{ "data.description": undefined }, { "data.description": SCHEMA }],
	},
];

const EVALUATIONS: readonly Case[] = [
	{
		name: "too many evaluations in a job without a final one",
		mistake: {
			...PRIVATE,
			isSigned: true,
			"privacy.epsilon": 0.1,
			"privacy.samplingRate": 1e-6,
			training: { rounds: 10_000, expectedBatch: 100 },
		},
		says: "Raise training.evaluateEveryRounds",
		remedies: [{ "training.evaluateEveryRounds": 10_000 }],
	},
	{
		name: "full metrics of a trainer's model",
		mistake: { ...HELD, model: TRAINER, "training.finalMetrics": "full" },
		says: "training.finalMetrics cannot be full",
		remedies: [{ "training.finalMetrics": undefined }],
	},
	{
		name: "too many test records",
		mistake: {
			...PRIVATE,
			"training.finalMetrics": "basic",
			"training.testRecordsPerSite": 1e11,
			"training.expectedBatch": 500,
			...gather(16),
		},
		says: "Lower training.testRecordsPerSite, or set it to maximum.",
		remedies: [
			(message) => ({ "training.testRecordsPerSite": readNumber(message, /at most (\d+)/) }),
			{ "training.testRecordsPerSite": "maximum" },
		],
	},
	{
		name: "too much noise in the final evaluation",
		mistake: { ...WIDESPREAD, "privacy.epsilon": 0.03, "training.finalEvaluationShare": 0.1 },
		says: "Raise privacy.epsilon or training.finalEvaluationShare.",
		remedies: [{ "privacy.epsilon": 5 }, { "training.finalEvaluationShare": 1 }],
	},
	{
		name: "too much noise in the loss reports",
		mistake: {
			...PRIVATE,
			"privacy.epsilon": 0.01,
			training: { rounds: 2000, expectedBatch: 500 },
			selection: { strategy: "utility", size: 3 },
		},
		says: "Raise privacy.epsilon, lower training.rounds, or choose a selection.strategy",
		remedies: [{ "privacy.epsilon": 1 }, { "training.rounds": 10 }, { "selection.strategy": "uniform" }],
	},
];

const NOISE: readonly Case[] = [
	{
		name: "too many steps for a person's delta",
		mistake: {
			...PRIVATE,
			"schema.person": "id",
			"privacy.unit": "person",
			"privacy.delta": 1e-10,
			"training.rounds": 100,
		},
		says: "Raise privacy.delta, or train for fewer steps.",
		remedies: [{ "privacy.delta": 1e-6 }, { "training.rounds": 2 }],
	},
	{
		name: "too many compressed rounds for delta",
		mistake: { ...PRIVATE, "privacy.delta": 1e-10, compression: { coordinates: "random", share: 0.5 } },
		says: "Raise delta or remove compression.",
		remedies: [
			{ "privacy.delta": 1e-6 },
			{ compression: undefined },
			(message) => ({ "training.rounds": readNumber(message, /at most (\d+)/) }),
		],
	},
	{
		name: "a norm bound over too much noise",
		mistake: {
			...PRIVATE,
			...useMode("norm_bound", { clientMomentum: 0 }),
			...useNetwork(256, 256),
			"training.expectedBatch": 10_000,
		},
		says: "Use a smaller training.expectedBatch or model, or remove robustness",
		remedies: [{ "training.expectedBatch": 100 }, useNetwork(4), { robustness: undefined }],
	},
	{
		name: "too many bands for a large model",
		mistake: {
			...useNetwork(1024, 1024),
			"training.expectedBatch": 500,
			privacy: {
				mechanism: "distributed_gaussian",
				epsilon: 1,
				correlation: "banded",
				minimumSeparation: 64,
				bands: 64,
			},
		},
		says: "Use fewer privacy.bands, remove that key and set privacy.correlation to tree, or use a smaller model.",
		remedies: [
			{ "privacy.bands": 8 },
			{ "privacy.bands": undefined, "privacy.correlation": "tree" },
			useNetwork(32),
		],
	},
	{
		name: "too many levels of a tree for a large model",
		mistake: {
			...useNetwork(2048, 2048),
			"training.expectedBatch": 500,
			privacy: {
				mechanism: "distributed_gaussian",
				epsilon: 1,
				correlation: "tree",
				minimumSeparation: 4096,
			},
		},
		says: "Lower privacy.minimumSeparation, or use a smaller model.",
		remedies: [{ "privacy.minimumSeparation": 16 }, useNetwork(32)],
	},
];

const COMPRESSION: readonly Case[] = [
	{
		name: "too many bits for the ring",
		mistake: { ...HELD, model: { ...TRAINER, layout: [["w", [12_000, 10_000]]] }, compression: { bits: 16 } },
		says: "Use fewer bits.",
		remedies: [{ "compression.bits": 15 }],
	},
	{
		name: "a norm bound that is too small to quantize",
		mistake: { "aggregation.updateNormBound": 1e-310, compression: { bits: 8 } },
		says: "too small to quantize. Raise it.",
		remedies: [{ "aggregation.updateNormBound": 1 }],
	},
];

const REPUTATION = { ...useNetwork(128), ...useMode("reputation", { attackers: 2 }) };

const ROBUSTNESS: readonly Case[] = [
	{
		name: "a signed job with a removed mode",
		mistake: {
			isSigned: true,
			...useMode("bucketed", { rule: "trimmed_mean", attackers: 1, bucketSize: 2 }),
		},
		says: "Use robustness:",
		remedies: [(message) => ({ isSigned: undefined, ...parse(/Use (.*?\})\./.exec(message)![1]!) })],
	},
	{
		name: "reputation for a small model",
		mistake: useMode("reputation", { attackers: 1 }),
		says: "a larger model, or privacy.mechanism site_gaussian with training.algorithm fedavg.",
		remedies: [
			NORM_BOUND,
			useNetwork(128),
			{
				privacy: { mechanism: "site_gaussian", epsilon: 1, samplingRate: 1 },
				"training.algorithm": "fedavg",
			},
		],
	},
	{
		name: "too many participants to validate, however few are selected",
		mistake: { ...gather(129), selection: { strategy: "uniform", size: 100 } },
		says: "Set robustness.mode none",
		remedies: [useMode("none")],
	},
	{
		name: "reputation against half of the participants",
		mistake: REPUTATION,
		says: "Lower robustness.attackers or use norm_bound.",
		remedies: [{ "robustness.attackers": 1 }, NORM_BOUND],
	},
	{
		name: "reputation that could leave too few survivors",
		mistake: { ...REPUTATION, ...gather(5) },
		says: "Lower aggregation.minimumSurvivors or the charter's fraction.",
		remedies: [{ "who.minimumSurvivors": 3 }],
	},
	{
		name: "secret sharing without an honest majority",
		mistake: { ...share("coordinate_median"), ...gather(4, { corruption: 2 }) },
		says: "Add participants.",
		remedies: [gather(5, { corruption: 2 }), { "who.corruption": 1 }],
	},
	{
		name: "too many participants for a trimmed mean",
		mistake: { ...share("trimmed_mean"), ...useNetwork(128), ...gather(17) },
		says: "Use robustness.rule multi_krum, which supports 101, or robustness.mode reputation or norm_bound",
		remedies: [{ "robustness.rule": "multi_krum" }, switchMode("reputation"), NORM_BOUND],
	},
	{
		name: "too many attackers for Multi-Krum",
		mistake: { ...share("multi_krum", 6), ...gather(20) },
		says: "Lower robustness.attackers, or use robustness.mode norm_bound or reputation.",
		remedies: [
			{ "robustness.attackers": 5 },
			NORM_BOUND,
			{ ...switchMode("reputation"), ...useNetwork(128) },
		],
	},
	{
		name: "a median of a large model",
		mistake: { ...share("coordinate_median"), ...useNetwork(256, 256), ...gather(7) },
		says: "Use robustness.rule multi_krum, which sends least for large models, or robustness.mode reputation or norm_bound.",
		remedies: [{ "robustness.rule": "multi_krum" }, switchMode("reputation"), NORM_BOUND],
	},
	{
		name: "too few participants for a rule",
		mistake: { ...share("multi_krum", 2), ...gather(5) },
		says: "Add participants, lower robustness.attackers, or use another rule.",
		remedies: [
			(message) => gather(readNumber(message, /at least (\d+)/)),
			{ "robustness.attackers": 1 },
			{ "robustness.rule": "coordinate_median" },
		],
	},
];

const SPLINES = { model: { kind: "boosted_splines" }, training: undefined };

const EXACT_TRAININGS: readonly Case[] = [
	{
		name: "a column of text",
		mistake: { ...SPLINES, [`${COLUMNS}.note`]: { kind: "text" } },
		says: 'Leave out the column "note", or train with differential privacy.',
		remedies: [{ "data.features": ["age", "days", "ill"] }, ADDITIVE],
	},
	{
		name: "too many classes",
		mistake: { ...SPLINES, "schema.label.classes": listNames(101, "v") },
		says: "Merge some classes.",
		remedies: [{ "schema.label.classes": listNames(100, "v"), "schema.label.otherwise": "v0" }],
	},
	{
		name: "too many columns",
		mistake: {
			...SPLINES,
			[COLUMNS]: repeatColumn(201, "x", NUMBER),
			"schema.label.classes": listNames(100, "v"),
		},
		says: "Leave out some columns.",
		remedies: [(message) => ({ "data.features": listNames(readNumber(message, /at most (\d+)/), "x") })],
	},
	{
		name: "too many listed categories",
		mistake: { ...SPLINES, [COLUMNS]: repeatColumn(101, "x", buildCategory(1000)) },
		says: 'List fewer, and set "codes: true" for the rest.',
		remedies: [{ [COLUMNS]: repeatColumn(101, "x", { ...buildCategory(10), codes: true }) }],
	},
	{
		name: "a schema without a label",
		mistake: { ...SPLINES, "schema.label": undefined },
		says: "with data.label, or a time to an event with data.time and data.event.",
		remedies: [{ "data.label": "ill" }, { "data.time": "days", "data.event": "ill" }],
	},
	{
		name: "leaving out each of too many sites",
		mistake: { ...SPLINES, leaveSitesOut: true, ...gather(11) },
		says: "Train without it, and validate the model with `althing model evaluate JOB --federation --exact`.",
		remedies: [{ leaveSitesOut: undefined }],
	},
];

const BOOSTING = { ...PRIVATE, model: { kind: "boosted_trees" } };

const TREES: readonly Case[] = [
	{
		name: "histograms that are too large",
		mistake: {
			...BOOSTING,
			[COLUMNS]: repeatColumn(1000, "x", NUMBER),
			model: { kind: "boosted_trees", depth: 10, bins: { count: 256 }, columnsPerSplit: 1000 },
		},
		says: "Lower depth, leaves, columnsPerSplit, bins.count or pairs.",
		remedies: [{ "model.depth": 3 }, { "model.columnsPerSplit": 4 }, { "model.bins.count": 2 }],
	},
	{
		name: "more noise than can be sampled",
		mistake: {
			...BOOSTING,
			...WIDESPREAD,
			"model.depth": 10,
			training: { rounds: 2000, finalMetrics: "basic" },
		},
		says: "Raise privacy.epsilon, or lower training.rounds.",
		remedies: [{ "privacy.epsilon": 1 }, { "training.rounds": 10 }],
	},
];

const SURVIVAL = applyChange(TRAINING, { ...ADDITIVE, "data.time": "days", "data.event": "ill" });

describe("remedies for the model of `althing train`", { tags: "slow" }, () =>
	followRemedies(
		{},
		[
			{
				name: "a survival model for a format of trees",
				mistake: { needsTrees: true },
				says: "Leave out --format.",
				remedies: [{ needsTrees: undefined }],
			},
			{
				name: "a survival model of another kind",
				mistake: { model: { kind: "logistic_regression" } },
				says: "Leave out --model",
				remedies: [{ model: undefined }],
			},
		],
		(flags) => {
			const schema = resolveDraft(SURVIVAL).data.description!;
			const [first] = modelChoices({ schema, ...flags });
			planDraft(applyChange(SURVIVAL, { model: first!.model }));
		},
	),
);

describe.each([
	["models", MODELS],
	["evaluations", EVALUATIONS],
	["noise", NOISE],
	["compression", COMPRESSION],
	["robustness", ROBUSTNESS],
	["exact trainings", EXACT_TRAININGS],
	["trees", TREES],
])("remedies for %s", { tags: "slow" }, (_, cases) => followRemedies(TRAINING, cases));
