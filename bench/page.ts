/** Generates the tables of docs/reference/benchmarks.md without measuring anything: `npx node bench/page.ts`. */
import { readFile, writeFile } from "node:fs/promises";
import { loadAllBenches } from "./benches.ts";
import { markdownTable, PAGE, readResults, withResults, withSection } from "./results/results.ts";

/** Returns the page with the recorded results and the list of benchmarks. */
export async function generatePage(): Promise<string> {
	const benches = (await loadAllBenches()).toSorted((a, b) => a.name.localeCompare(b.name, "en"));
	const rows = benches.map(({ name, summary }) => ({ Name: `\`${name}\``, Measures: summary }));
	const page = withResults(await readFile(PAGE, "utf8"), await readResults());
	return withSection(page, "commands", markdownTable(rows));
}

if (import.meta.main) await writeFile(PAGE, await generatePage());
