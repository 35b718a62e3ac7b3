/** Generates the tables of the benchmark pages without measuring anything: `npx node bench/page.ts`. */
import { loadAllBenches } from "./benches.ts";
import {
	markdownTable,
	pagesWith,
	readPage,
	readResults,
	withSection,
	writePages,
} from "./results/results.ts";

const LIST = "bench/README.md";

/** Returns the pages with the recorded results, and the list of benchmarks, by path. */
export async function generatePages(): Promise<Record<string, string>> {
	const benches = (await loadAllBenches()).toSorted((a, b) => a.name.localeCompare(b.name, "en"));
	const rows = benches.map(({ name, summary }) => ({ Name: `\`${name}\``, Measures: summary }));
	const list = withSection(await readPage(LIST), "commands", markdownTable(rows));

	return { ...(await pagesWith(await readResults())), [LIST]: list };
}

if (import.meta.main) await writePages(await generatePages());
