/** Lists what the JavaScript, Python and R packages export, from their text, so that it needs only Node. */
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

const ROOT = join(import.meta.dirname, "../..");
const PYTHON = "sdk/python/src";

/** Returns names such as `Python althing_node.connect`. The clients' generated methods follow from the RPC's. */
export function sdkNames(): string[] {
	const javaScript = wordsIn("node/index.ts", /^export (?:type )?\{([^}]*)\}/gm).filter(
		(word) => word !== "type",
	);
	const python = globSync("**/__init__.py", { cwd: join(ROOT, PYTHON) }).flatMap((file) =>
		wordsIn(join(PYTHON, file), /^__all__ = \[([^\]]*)\]/gm).map(
			(name) => `${dirname(file).replaceAll("/", ".")}.${name}`,
		),
	);
	const r = textOf("sdk/r/NAMESPACE").match(/^(?:export|S3method)\(.*\)$/gm) ?? [];

	return [
		...javaScript.map((name) => `JavaScript ${name}`),
		...python.map((name) => `Python ${name}`),
		...r.map((name) => `R ${name}`),
	].sort();
}

/** Returns the words in the first group of each match of `lists`. */
function wordsIn(file: string, lists: RegExp): string[] {
	return [...textOf(file).matchAll(lists)].flatMap(([, list = ""]) => list.match(/\w+/g) ?? []);
}

function textOf(file: string): string {
	return readFileSync(join(ROOT, file), "utf8");
}
