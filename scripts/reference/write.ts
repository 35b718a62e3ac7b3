/**
 * `npm run docs`: regenerates every committed file that is derived from the source. These are the reference pages, the
 * JSON Schemas, the Grafana dashboard and the methods of the Python and R clients. Tests fail if one is out of date.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { nodeConfigJsonSchema } from "../../node/config/schema.ts";
import { CHART_SCHEMA, chartSchema } from "../containers/chartSchema.ts";
import { GRAFANA_BOARD, grafanaBoard } from "../grafanaBoard.ts";
import { PYTHON_METHODS, pythonMethods } from "../pythonMethods.ts";
import { R_MANUAL, R_METHODS, rManual, rMethods } from "../rMethods.ts";
import { REFERENCE_PAGES, readPage, regenerated } from "./pages.ts";

const ROOT = join(import.meta.dirname, "../..");

function write(file: string, text: string): void {
	writeFileSync(join(ROOT, file), text);
	console.log(file);
}

for (const [page, parts] of Object.entries(REFERENCE_PAGES)) write(page, regenerated(readPage(page), parts));
write("configs/node.schema.json", `${JSON.stringify(nodeConfigJsonSchema(), undefined, "\t")}\n`);
write(GRAFANA_BOARD, grafanaBoard());
write(CHART_SCHEMA, chartSchema());
write(PYTHON_METHODS, pythonMethods());
write(R_METHODS, rMethods());
write(R_MANUAL, rManual());
