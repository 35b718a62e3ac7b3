/** Shared code asks an analysis's kind through its contract. A test of the kind's name would miss every new kind. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { KINDS } from "#src/techniques/study/job/kinds.ts";

const ROOT = join(import.meta.dirname, "../../../..");
const STUDY = "src/techniques/study";

/** The files that may name kinds, with the reason why a new kind need not touch them. */
const EXCEPTIONS = {
	"src/compliance/reporting/sections/statements.ts":
		"Signed reports keep their text, and show any other kind by its name.",
	"web/pages/newJob/analysis.ts":
		"The browser cannot load the registry, so its form has a menu of the analyses that it offers.",
};

const NAMES = Object.keys(KINDS).join("|");
const COMMENTS = /\/\*[\s\S]*?\*\/|^\s*\/\/.*/gm;
/** Declaring or writing an analysis or a result does not test for its kind. */
const DECLARATIONS = new RegExp(`(\\bkind: |\\.literal\\()"(${NAMES})"`, "g");
/** "cox" is also a type of model, beside the families of a GLM. */
const MODEL_TYPES =
	/\b(type|model|family) === "cox"|((\["family"\]|Family) \| |type: |"(binomial|poisson)",\s*)"cox"|(?<=(binomial|poisson): .*\s*)cox:/g;
/** `althing fit` offers these kinds as values of its option `--family`. */
const FIT_FAMILIES = /\bfamily [!=]== "(ordinal|multinomial)"|"cox",\s*"ordinal",\s*"multinomial"/g;
/** A name as a string, as a key that is not a typed parameter, or as an entry of the registry. */
const TESTS = new RegExp(
	`"(${NAMES})"|(?<=^\\s*|[{,] )(${NAMES}):(?! [A-Z][a-z])|\\bKINDS\\.(${NAMES})\\b`,
	"gm",
);

function findTests(code: string): string[] {
	const allowed = [COMMENTS, DECLARATIONS, FIT_FAMILIES, MODEL_TYPES];
	return allowed.reduce((rest, pattern) => rest.replace(pattern, ""), code).match(TESTS) ?? [];
}

it("finds comparisons, cases, lists and tables of kinds", () => {
	const tests = [
		'kind === "cox"',
		'case "glm":',
		'["validation"].includes(kind)',
		"\ttable_one: 1,",
		"KINDS.cox",
	];
	expect(tests.map((code) => findTests(code).length)).toEqual([1, 1, 1, 1, 1]);
	expect(findTests('return { kind: "cox", isSurvival: model === "cox" };')).toEqual([]);
});

it("no file outside the kinds' folders tests for a kind by its name", () => {
	const read = (file: string) => readFileSync(join(ROOT, file), "utf8");
	const folders = [...read(`${STUDY}/job/allKinds.ts`).matchAll(/"\.\.\/(\w+)\/kind\.ts"/g)].map(
		([, name]) => `${STUDY}/${name}/`,
	);
	expect(folders).toHaveLength(Object.keys(KINDS).length);

	const files = globSync("{src,node,web,scripts}/**/*.{ts,tsx}", { cwd: ROOT }).map((file) =>
		file.replaceAll("\\", "/"),
	);
	const hasName = new RegExp(NAMES);
	const naming = files.filter((file) => {
		if (folders.some((folder) => file.startsWith(folder))) return false;
		const code = read(file);
		return hasName.test(code) && findTests(code).length > 0;
	});
	expect(naming.sort()).toEqual(Object.keys(EXCEPTIONS).sort());
});
