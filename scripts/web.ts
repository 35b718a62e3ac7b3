/** Builds the dashboard's files from `web/`. Usage: `node scripts/web.ts DIRECTORY`. */
import { copyFileSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "rolldown";
import { bundledSources } from "./package/contents.ts";

const root = join(import.meta.dirname, "..");

/** The style sheets in cascade order. A page's own rules come last. */
const STYLES = ["node_modules/uplot/dist/uPlot.min.css", "web/styles/*.css", "web/pages/**/*.css"];

/** @returns the paths of the scripts and style sheets that it included */
export async function bundleWeb(directory: string): Promise<string[]> {
	const built = await build({
		cwd: root,
		platform: "browser",
		input: { app: "web/main.tsx" },
		// A page may import one function of a file in src/ without the libraries that the file's other functions need.
		treeshake: {
			moduleSideEffects: (id) => !id.startsWith(join(root, "src")) && !id.includes("/node_modules/d3-"),
		},
		output: { dir: directory, format: "esm", minify: true, codeSplitting: false },
	});
	const sheets = STYLES.flatMap((pattern) => globSync(pattern, { cwd: root }).sort());
	const css = sheets.map((path) => readFileSync(join(root, path), "utf8")).join("\n");
	writeFileSync(join(directory, "app.css"), css.replaceAll(/\/\*.*?\*\/|\n\t*/gs, " "));
	for (const name of ["index.html", "icon.svg"]) copyFileSync(join(root, "web", name), join(directory, name));
	return [...bundledSources(built), ...sheets.map((path) => join(root, path))];
}

if (import.meta.main) await bundleWeb(process.argv[2] ?? join(root, "dist/dashboard"));
