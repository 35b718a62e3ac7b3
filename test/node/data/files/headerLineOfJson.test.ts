/** `--header-line` for files that have no header line. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { createOutput } from "#node/cli/common/output.ts";
import { describeFile } from "#node/cli/data/describeFile.ts";

it("is refused for JSON, as --sheet is", async () => {
	const folder = await mkdtemp(join(tmpdir(), "althing-header-"));
	onTestFinished(() => rm(folder, { recursive: true }));
	const path = join(folder, "table.jsonl");
	await writeFile(
		path,
		Array.from({ length: 60 }, (_, age) => JSON.stringify({ age, y: age % 2 })).join("\n"),
	);
	const out = createOutput(true, process);

	await expect(describeFile(path, { sheet: "one" }, out)).rejects.toThrow("--sheet");
	await expect(describeFile(path, { headerLine: 999 }, out)).rejects.toThrow("--header-line");
});
