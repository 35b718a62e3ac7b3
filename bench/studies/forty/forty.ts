/** Runs the forty analyses of README.md from R on real daemons, and compares each with the pooled call. */
import { execFile } from "node:child_process";
import { mkdir, readFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import type { Bench } from "../../bench.ts";
import { withConsortium } from "./consortium.ts";

type Options = { tables: string; only: readonly number[]; paper: string; out: string };

/** A row of the file that run.R writes. */
interface Marked {
	readonly number: number;
	readonly purpose: string;
	readonly mark: string;
	readonly seconds: number;
	readonly reason: string;
}

const MARKS = ["equal", "different", "held", "refused", "not expressible"];
const R_PACKAGE = join(import.meta.dirname, "../../../sdk/r");
const run = promisify(execFile);

export const forty: Bench<Options> = {
	name: "forty",
	summary: "how many of forty analyses of four public tables run unaided from R, and equal the pooled fit",
	options: {
		tables: { description: "folder of the four CSV files", default: "reports/forty/tables" },
		only: {
			description: "numbers of the analyses to run",
			default: Array.from({ length: 40 }, (_, at) => at + 1),
		},
		paper: {
			description: "write one paper's tables and figures instead",
			default: "no",
			choices: ["no", "yes"],
		},
		out: { description: "folder for the output", default: "reports/forty" },
	},
	libraries: [],
	notes: [
		"bench/studies/forty/README.md lists the analyses, the tolerances and the R packages that are needed.",
	],
	async run({ tables, only, paper, out }) {
		const library = resolve(out, "library");
		await mkdir(library, { recursive: true });
		await run("R", ["CMD", "INSTALL", "--no-docs", "--no-test-load", `--library=${library}`, R_PACKAGE]);

		return withConsortium(tables, async ({ submitter, holds }, signal) => {
			const env = { ...process.env, R_LIBS: library, ALTHING_DATA_DIR: submitter.organization.dataDirectory };
			const options = { cwd: import.meta.dirname, env, signal };
			if (paper === "yes") {
				await run("Rscript", ["paper.R", resolve(out, "paper")], options);
				return [{ title: "Paper", rows: [{ folder: resolve(out, "paper") }] }];
			}

			const file = resolve(out, "marks.json");
			await run("Rscript", ["run.R", resolve(tables), file, ...only.map(String)], options);

			const marked: Marked[] = JSON.parse(await readFile(file, "utf8"));
			const rows = marked.map(({ purpose, ...row }) =>
				holds.has(purpose) ? { ...row, mark: "held", reason: holds.get(purpose)! } : row,
			);
			const counts = MARKS.map((mark) => [mark, rows.filter((row) => row.mark === mark).length]);
			return [
				{ title: "Analyses", rows },
				{ title: "Marks", rows: [Object.fromEntries(counts)] },
			];
		});
	},
};
