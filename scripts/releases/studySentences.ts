/** Finds the English text that the code of a checkout can write into a study's answer. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parseAst } from "rolldown/parseAst";

const STUDIES = "src/techniques/study";

/** Files with these names hold text that is shown to people, but never becomes part of a state. Give a new one such a name. */
const TEXT_FILES = ["*/{kind,findings,section,*Section}.ts", "**/*Disclosures.ts"];
/** The other files with such text. */
const NOT_IN_STATES = [
	...TEXT_FILES,
	"findings/**",
	"{held,job,kinds,models,passes,presentation,remedies,results,trial}/**",
	"*/wideBounds.ts",
	"!(privateRegression)/report.ts",
	"{cox,glm}/model.ts",
	"gee/withCorrelation.ts",
	"categorical/sharedKind.ts",
	"cox/standardization.ts",
	"{disclosure,technique,workerTasks}.ts",
	"formula/!(design|followUp|response).ts",
	"mixed/clusterTerm.ts",
	"performance/{disclosure,shown,validationStudy}.ts",
	"performance/sources/**",
	"terms/modelSums.ts",
	"**/summedSets.ts",
	"privateRegression/{analyses,foresee}.ts",
	"rounds/{noisePlan,replay,studyState}.ts",
];
/** The functions and constants with such text in other files. */
const DECLARATIONS_NOT_IN_STATES =
	/reveal|^foresee|^(contradictionOf|find(Random)?Conflict|EXCLUDED_RECORDS|OBSTACLES|SURV_USAGE)$/i;
const MIN_WORDS = 4;

interface SyntaxNode {
	readonly type?: string;
	readonly id?: { readonly name?: string } | null;
	readonly value?: unknown;
	readonly callee?: { readonly name?: string; readonly property?: { readonly name?: string } };
	readonly arguments?: readonly SyntaxNode[];
}

/** Returns the fixed parts of the sentences: string literals, and the text between a template's expressions. It skips the files that match `skipped`. */
export function findStudySentences(root: string, skipped: readonly string[] = []): string[] {
	const cwd = join(root, STUDIES);
	const files = globSync("**/*.ts", { cwd, exclude: [...NOT_IN_STATES, ...skipped] }).sort();
	const texts = files.flatMap((file) =>
		findTexts(parseAst(readFileSync(join(cwd, file), "utf8"), { lang: "ts" })),
	);
	return [...new Set(texts.filter((text) => (text.match(/[a-z]+ /g) ?? []).length >= MIN_WORDS))];
}

function findTexts(node: unknown): string[] {
	if (typeof node !== "object" || node === null || isOutsideStates(node)) return [];
	const { type, value } = node as SyntaxNode;
	if (type === "Literal") return typeof value === "string" ? [value] : [];
	if (type === "TemplateElement") return [(value as { cooked: string }).cooked];
	return Object.values(node).flatMap(findTexts);
}

/** Recognizes the description of a job's key, and an error that does not refuse an analysis. */
function isOutsideStates({ id, callee, arguments: given }: SyntaxNode): boolean {
	if (DECLARATIONS_NOT_IN_STATES.test(id?.name ?? "")) return true;
	const name = callee?.property?.name ?? callee?.name ?? "";
	if (name === "AlthingError") return /^(?!study\.)\w+\./.test(String(given?.[0]?.value));
	return /^(describe|refine|refuse(Job|ExactKey|Unknown)|invalid\w*|\w*Error)$/.test(name);
}
