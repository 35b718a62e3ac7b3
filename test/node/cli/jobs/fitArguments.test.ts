import { expect, it } from "vitest";
import { type FitOptions, fitSpecOf } from "#node/cli/jobs/fitArguments.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";

const number = (upper: number) => ({ kind: "number", bounds: [0, upper] });
const description = {
	name: "admissions",
	label: { kind: "class", column: "died", classes: ["no", "yes"] },
	features: {
		scale: "none",
		columns: {
			age: number(110),
			relapse: number(1),
			smoker: { kind: "yes-no" },
			stage: { kind: "category", values: ["<2", ">=2", "other"] },
		},
	},
};

function specOf(formula: string, options: Partial<FitOptions> = {}, hasPerson = false) {
	return fitSpecOf(formula, { data: "admissions", name: "fit", ...options }, hasPerson);
}

function resolved(formula: string, options: Partial<FitOptions> = {}) {
	return resolveSpecification(
		checkAnyJob({ ...specOf(formula, options), data: { set: "admissions", description } }),
	);
}

it.each([
	["died ~ age", { family: "binomial" }],
	["smoker ~ age", { family: "binomial" }],
	["relapse ~ age", { family: "binomial" }],
	["age > 65 ~ smoker", { family: "binomial" }],
	["age ~ smoker", { family: "gaussian" }],
	["I(age / 110) ~ smoker", { family: "gaussian" }],
	[" Surv (age, died) ~ smoker", { kind: "cox" }],
])("chooses the model of %s, and resolves it only once", (formula, analysis) => {
	const job = resolved(formula);
	expect(job).toMatchObject({ privacy: { mechanism: "none" }, analyses: [analysis] });
	expect(resolveSpecification(job)).toEqual(job);
});

it("keeps a stated family, and refuses an outcome that fits none", () => {
	expect(resolved("died ~ age", { family: "gaussian" })).toMatchObject({
		analyses: [{ family: "gaussian" }],
	});
	expect(() => resolved("stage ~ age")).toThrow("two values");
	expect(() => resolved("died ~ age", { family: "cox" })).toThrow("Surv(time, event)");
	expect(() => resolved("Surv(age, died) ~ smoker", { family: "binomial" })).toThrow("Surv");
});

it("fits an outcome with several levels, and needs the order of an ordinal one", () => {
	const order = ["<2", ">=2", "other"];
	expect(resolved("stage ~ age", { family: "ordinal", order })).toMatchObject({
		analyses: [{ kind: "ordinal", order }],
	});
	expect(resolved("stage ~ age", { family: "multinomial", reference: ["stage=other"] })).toMatchObject({
		analyses: [{ kind: "multinomial", reference: { stage: "other" } }],
	});
	expect(() => resolved("stage ~ age", { family: "ordinal" })).toThrow("no known order");
	expect(() => specOf("stage ~ age", { order })).toThrow("requires --family ordinal");
	expect(() => specOf("stage ~ age", { family: "multinomial", ridge: 1 })).toThrow("does not apply");
});

it("fits parametric survival models and estimating equations", () => {
	const [formula, distribution, correlation] = ["Surv(age, died) ~ stage", "weibull", "exchangeable"];
	expect(resolved(formula, { distribution, horizon: 50 })).toMatchObject({
		analyses: [{ kind: "aft", distribution, horizon: 50 }],
	});
	expect(specOf("died ~ age", { correlation })).toMatchObject({ analyses: [{ kind: "glm", correlation }] });
	expect(() => specOf("died ~ age", { distribution })).toThrow("requires a survival model");
	expect(() => specOf(formula, { distribution, ridge: 1 })).toThrow("--ridge cannot be combined");
	expect(() => specOf(formula, { correlation })).toThrow("requires the gaussian");
});

it("passes on the options, and protects persons if the schema names them", () => {
	const model = { weights: "age", errors: "robust", ridge: 0 };
	const options = { ...model, reference: ["stage=>=2"], where: ["age > 17"], epsilon: 2 };
	expect(specOf("died ~ stage", options, true)).toStrictEqual({
		name: "fit",
		technique: "study",
		data: { set: "admissions", where: "age > 17" },
		privacy: { mechanism: "distributed_gaussian", epsilon: 2, unit: "person" },
		analyses: [{ kind: "glm", formula: "died ~ stage", ...model, reference: { stage: ">=2" } }],
	});
});

it("passes on the options for absolute risks, competing events and periods", () => {
	const formula = "Surv(days, status == 2) ~ arm";
	const keys = { standardize: "arm", times: [365], competing: ["1"], splitAt: [90] };
	expect(specOf(formula, { ...keys, splitTerm: ["arm"] }).analyses).toStrictEqual([
		{ kind: "cox", formula, ...keys, splitTerms: ["arm"] },
	]);
});

it.each<[Partial<FitOptions>, string]>([
	[{ splitAt: [90] }, "--split-at requires a survival model"],
	[{ delta: 1e-6 }, "require --epsilon"],
	[{ rowsPerPerson: 2 }, "require --epsilon"],
	[{ horizon: 5 }, "requires a survival model"],
	[{ reference: ["stage"] }, "column=level"],
	[{ reference: ["stage=a", "stage=b"] }, "twice"],
])("refuses %o", (options, message) => {
	expect(() => specOf("died ~ age", options)).toThrow(message);
});
