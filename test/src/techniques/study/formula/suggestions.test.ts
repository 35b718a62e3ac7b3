/** Takes the calls that the parser's messages suggest from its source, and plans an analysis with each. */
import { readdirSync, readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { hasCode } from "#crypto/error.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { splitStudy } from "../harness.ts";
import { sequence } from "../survival/tables.ts";
import { fitOf } from "../terms/tables.ts";
import { category, number, settingOf } from "./example.ts";

const FOLDER = new URL("../../../../../src/techniques/study/formula/", import.meta.url);
const LITERAL = /(["'`])((?:\\.|(?!\1).)*)\1/g;
const SUGGESTS = /\b(write|as in|such as)\b/i;
/** A template is filled with the user's own term. The cases at the end of this file follow those. */
const TEMPLATE = /\$\{.*/;
/** A call with arguments, or a term in parentheses, with up to two further levels inside. */
const CALL = /[\w.]*\((?:[^()]|\((?:[^()]|\([^()]*\))*\))+\)/g;

/** These have no columns, and show only how to write an argument. */
const ARGUMENTS: Record<string, string> = {
	'c("young", "middle", "old")': 'cut(age, c(0, 50, 70, Inf), labels = c("young", "middle", "old"))',
	'c("II", "III")': 'I(stage %in% c("II", "III"))',
	'as.Date("2020-01-31")': 'I(time > as.Date("2020-01-31"))',
	"seq(from, to, by)": "cut(age, seq(from = 0, to = 100, by = 25))",
};

function listSuggestions(): string[] {
	const lines = readdirSync(FOLDER).flatMap((name) =>
		readFileSync(new URL(name, FOLDER), "utf8").split("\n"),
	);
	const messages = lines
		.filter((line) => !/^\s*(\/\/|\/?\*)/.test(line))
		.flatMap((line) => [...line.matchAll(LITERAL)].map(([, , text]) => text!))
		.filter((text) => SUGGESTS.test(text));
	const calls = messages.flatMap(
		(text) => text.slice(text.search(SUGGESTS)).replace(TEMPLATE, "").match(CALL) ?? [],
	);
	return [...new Set(calls)];
}

/** The messages call both a number and a category x. */
const SETTINGS = [number("x", 1, 30), category("x", "a", "b", "c", "level", "old")].map((x) => ({
	...settingOf(
		x,
		...["y", "age", "time", "start", "stop", "successes", "failures"].map((name) => number(name, 0, 100)),
		...["event", "smoker"].map((name) => ({ name, kind: "yes-no" }) as const),
		...["a", "b", "c", "g", "sex", "stage"].map((name) => category(name, "I", "II", "III")),
		{ name: "hospital", kind: "category", levels: [], isCluster: true },
	),
	hasPersons: true,
	clusterColumns: ["hospital"],
}));

function writeAnalysis(call: string): ["glm" | "cox", string] {
	if (call.startsWith("Surv(")) return ["cox", `${call} ~ age`];
	if (call.startsWith("cbind(")) return ["glm", `${call} ~ age`];
	if (call.startsWith("strata(")) return ["cox", `Surv(time, event) ~ age + ${call}`];
	return ["glm", `y ~ successes + ${ARGUMENTS[call] ?? call}`];
}

const suggestions = listSuggestions();

it("finds the suggestions", () => {
	expect(suggestions).toEqual(
		expect.arrayContaining(["ns(age, df = 3)", "(a + b + c)", "poly(x, 2)", "strata(g)"]),
	);
});

it.each(suggestions)("%s can be planned", (call) => {
	const [kind, formula] = writeAnalysis(call);
	const refusals = SETTINGS.flatMap((setting) => {
		try {
			KINDS[kind].exact(KINDS[kind].keys.parse({ kind, formula }), setting);
			return [];
		} catch (error) {
			if (!hasCode(error, "job.invalid")) throw error;
			return error.message;
		}
	});
	expect(refusals.length, refusals.join("\n")).toBeLessThan(SETTINGS.length);
});

const STUDY = splitStudy([
	{ ...number("y", 1, 20), values: sequence(360, (row) => 1 + ((row * row) % 17)) },
	{ ...number("x", 0, 30), values: sequence(360, (row) => (row * 7) % 23) },
	{ ...number("event", 0, 1), values: sequence(360, (row) => Number(row % 7 < 4)) },
	{ ...category("a", "lo", "hi"), values: sequence(360, (row) => row % 2) },
	{ ...category("b", "u", "v"), values: sequence(360, (row) => Number(row % 5 < 2)) },
	{ ...category("g", "p", "q"), values: sequence(360, (row) => Number(row % 11 < 5)) },
]);

it.each([
	["y ~ ", "interaction(a, b)", "a * b"],
	["Surv(y, event) ~ x + ", "strata(interaction(a, b))", "strata(a, b)"],
	["Surv(y, event) ~ x + ", "frailty(g)", "strata(g)"],
	["Surv(y, event) ~ x + ", "(1 | g)", "strata(g)"],
	["Surv(y, event) ~ x + ", "(1 | g)", "factor(g)"],
	["y ~ ", "x^2", "I(x^2)"],
	["y ~ ", "relevel(a, ref = hi)", 'ref = "level"', 'relevel(a, ref = "hi")'],
	["y ~ ", "I(2 * a)", 'a == "lo"', 'I(2 * (a == "lo"))'],
	["y ~ ", "ordered(a)", "factor()", "factor(a)"],
	["y ~ ", "as.integer(x)", "as.numeric()", "as.numeric(x)"],
	["y ~ x + ", "x:(1 | site)", "(1 | site)"],
	["y ~ x + ", "site", "site()"],
])("%s%s is refused, and %s runs in its place", (start, refused, advice, term = advice) => {
	expect(() => fitOf(STUDY, start + refused)).toThrow(advice);
	expect(fitOf(STUDY, start + term).records).toBe(360);
});
