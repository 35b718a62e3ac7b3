/** Writes glm.json: R's fits of the simulated tables in test/src/techniques/study/regression/cases.ts. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CASES, PROPENSITY, RIDGE, ROWS, simulated } from "../../src/techniques/study/regression/cases.ts";

const folder = mkdtempSync(join(tmpdir(), "glm-"));
const cases = Object.entries(CASES).map(([name, { spec, rows = ROWS, split }], index) => {
	const { siteOf = () => 0, persons } = split?.(rows) ?? {};
	const columns = simulated(rows);
	const lines = Array.from({ length: rows }, (_, row) => [...columns.map(({ values }) => values[row]), siteOf(row), persons?.[row] ?? row]);
	const file = join(folder, `${index}.csv`);
	writeFileSync(file, [[...columns.map((column) => column.name), "organization", "person"], ...lines].join("\n") + "\n");
	return { name, file, ...spec, isRobust: spec.errors === "robust" || persons !== undefined };
});
const input = join(folder, "cases.json");
writeFileSync(input, JSON.stringify({ cases, propensity: PROPENSITY, ridge: RIDGE }));
execFileSync("Rscript", ["glm.R", input], { cwd: import.meta.dirname, stdio: "inherit" });
rmSync(folder, { recursive: true });
