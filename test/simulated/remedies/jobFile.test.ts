/** Mistakes in the file of a training job. Each case changes the keys that the message names, and checks the job again. */
import { afterAll, beforeAll, describe } from "vitest";
import { parse } from "yaml";
import type { Fleet } from "../../daemon/fleet.ts";
import type { Message } from "../../daemon/remedies/message.ts";
import { openWithPatients } from "../../daemon/remedies/patients.ts";
import { type Case, followRemedies, type Step } from "../../daemon/remedies/remedy.ts";
import { startMembers } from "./members.ts";

/** Values by their path, such as `data.label`. Undefined leaves a key out. */
type Keys = Readonly<Record<string, unknown>>;
type Row = readonly [name: string, keys: Keys, findChange: (message: Message) => Keys];

const JOB = `name: training
technique: federated_learning
data: { set: patients }
model: { kind: logistic_regression }
privacy: { mechanism: distributed_gaussian, epsilon: 2 }
`;
const CHECK = "althing job check job.yaml";
const ALONE = { technique: "differential_privacy" };
const EXACT = { privacy: { mechanism: "none" } };
const SURVIVAL = { "model.kind": "additive", "data.time": "days", "data.event": "died" };
const NETWORK = { ...EXACT, "model.kind": "multilayer_perceptron", "training.algorithm": "fedavg" };

const removeKey = (key: string) => (message: Message) => ({ [message.find(key)]: undefined });
const setKey = (key: string, value: unknown) => (message: Message) => ({ [message.find(key)]: value });
const copyValue = (key: string, value: string) => (message: Message) => ({ [key]: message.find(value) });

function writeJob(keys: Keys): Step {
	return (shell) => {
		shell.write("job.yaml", JOB);
		for (const [key, value] of Object.entries(keys))
			if (value !== undefined) shell.setKey("job.yaml", key, value);
	};
}

function buildCases(code: string, rows: readonly Row[]): Case[] {
	return rows.map(([name, keys, findChange]) => ({
		name,
		before: [writeJob(keys)],
		mistake: CHECK,
		code,
		remedy: (message) => [writeJob({ ...keys, ...findChange(message) }), CHECK],
	}));
}

const MODELS = buildCases("job.model_mismatch", [
	[
		"a linear regression of classes",
		{ "model.kind": "linear_regression" },
		copyValue("model.kind", "softmax_regression"),
	],
	[
		"a softmax regression of numbers",
		{ "model.kind": "softmax_regression", "data.label": "bmi" },
		copyValue("model.kind", "linear_regression"),
	],
	[
		"a recurrent network without a shape",
		{ "model.kind": "recurrent", "data.features": ["age", "ward"] },
		setKey("model.inputShape", [5, 1]),
	],
	[
		"no layer left to share",
		{ ...NETWORK, "personalization.method": "fedper", "personalization.ownLayers": 2 },
		setKey("personalization.ownLayers", 1),
	],
	[
		"FedBN without normalization",
		{ ...NETWORK, "personalization.method": "fedbn" },
		copyValue("personalization.method", "fedper"),
	],
]);

const COLUMNS = buildCases("data.bad_derivation", [
	["a misspelled feature", { "data.features": ["agee"] }, setKey("data.features", ["age"])],
	["a feature that is listed twice", { "data.features": ["age", "age"] }, setKey("data.features", ["age"])],
	[
		"the time among the features",
		{ ...SURVIVAL, "data.features": ["age", "days"] },
		setKey("data.features", ["age"]),
	],
	[
		"a derived column with the name of another",
		{ "data.derive": { age: { expression: "age > 60" } } },
		() => ({ "data.derive": { old: { expression: "age > 60" } } }),
	],
	[
		"a derived category with bounds",
		{ "data.derive": { unit: { expression: "ward", bounds: [0, 1] } } },
		() => ({ "data.derive": { unit: { expression: "ward" } } }),
	],
	[
		"a derived number without bounds",
		{ "data.derive": { weeks: { expression: "days / 7" } } },
		(message) => ({
			"data.derive": { weeks: { expression: "days / 7", ...parse(message.match(/bounds: \[.*?\]/)) } },
		}),
	],
	[
		"a label that is computed from all columns",
		{
			"data.derive": { ill: { expression: "age + bmi > days and sex = 'F' and ward = 'icu'" } },
			"data.label": "ill",
		},
		setKey("data.features", ["age"]),
	],
	[
		"horizons for a classifier",
		{ "model.kind": "additive", "data.horizons": [90] },
		(message) => ({ [message.find("data.time")]: "days", [message.find("data.event")]: "died" }),
	],
	["a label for a survival model", { ...SURVIVAL, "data.label": "died" }, removeKey("data.label")],
	["a category as the time", { ...SURVIVAL, "data.time": "ward" }, setKey("data.time", "days")],
	[
		"a condition as the event",
		{ ...SURVIVAL, "data.event": "age > 60" },
		() => ({ "data.derive": { old: { expression: "age > 60" } }, "data.event": "old" }),
	],
]);

const where = (condition: string) => ({ "data.where": condition });

const CONDITIONS = buildCases("expression.invalid", [
	["a condition that ends too early", where("age >"), () => where("age > 40")],
	["a pattern", where("ward like 'ic%'"), (message) => where(`ward ${message.find("in")} ('icu')`)],
	["backticks around a column", where("`age` > 40"), () => where('"age" > 40')],
	["a number that runs into a word", where("age > 40and bmi > 20"), () => where("age > 40 and bmi > 20")],
	["empty quotes", where("ward = ''"), (message) => where(`ward ${message.find("is null")}`)],
	["too many arguments", where("abs(age, 2) > 40"), () => where("abs(age) > 40")],
	[
		"a day that the calendar lacks",
		where("date '2020-02-30' > date '2020-01-01' and age > 40"),
		(message) => where(`date ${message.match(/(?<=as )'[\d-]+'/)} > date '2020-01-01' and age > 40`),
	],
]);

const SETTINGS = buildCases("job.invalid", [
	[
		"a survival model of another kind",
		{ ...SURVIVAL, "model.kind": "logistic_regression" },
		copyValue("model.kind", "additive"),
	],
	["an expiry in the past", { expires: "2020-01-01" }, (message) => ({ expires: message.match(/\b\d+d\b/) })],
	[
		"a key for federations in a job of one organization",
		{ ...ALONE, selection: { strategy: "fair", size: 3 } },
		removeKey("selection"),
	],
	[
		"buffered rounds in a job of one organization",
		{ ...ALONE, "training.schedule": "buffered" },
		removeKey("training.schedule"),
	],
	[
		"no noise in a job of one organization",
		{ ...ALONE, ...EXACT },
		(message) => ({ privacy: { mechanism: message.find("distributed_gaussian"), epsilon: 2 } }),
	],
	["a delta that is too small", { "privacy.delta": 1e-30 }, () => ({ "privacy.delta": 1e-6 })],
	[
		"reputation with distributed noise",
		{ "robustness.mode": "reputation", "robustness.attackers": 1 },
		(message) => ({
			"robustness.mode": message.find("norm_bound"),
			[message.find("robustness.clientMomentum")]: 0,
			"robustness.attackers": undefined,
		}),
	],
]);

const MEMBERS = buildCases("job.invalid_file", [
	["waiting for a misspelled member", { waitFor: ["Harbour"] }, setKey("waitFor", ["Harbor"])],
]);

let fleet: Fleet;
beforeAll(async () => {
	fleet = await startMembers();
});
afterAll(() => fleet?.end());

const openShell = () => openWithPatients(fleet.nodes);

describe("the model", () => followRemedies(MODELS, openShell));
describe("the columns", () => followRemedies(COLUMNS, openShell));
describe("the condition on rows", () => followRemedies(CONDITIONS, openShell));
describe("the settings", () => followRemedies([...SETTINGS, ...MEMBERS], openShell));
