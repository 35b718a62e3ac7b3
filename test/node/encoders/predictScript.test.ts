import { spawnSync } from "node:child_process";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { PREDICT_SCRIPT } from "../../../node/encoders/recipe.ts";

const python = (...args: string[]) => spawnSync("python3", ["-B", ...args], { encoding: "utf8" });

it.skipIf(python("--version").status !== 0).each(["0", "1"])(
	"reads a whole text with version %s of tokenizers",
	{ tags: "python" },
	(major) => {
		const { stdout, stderr } = python(
			join(import.meta.dirname, "tokenizerVersions.py"),
			major,
			"a bb ccc dddd",
		);
		expect(stderr).toBe("");
		expect(JSON.parse(stdout)).toEqual([
			[101, 1, 2, 102],
			[101, 3, 4, 102],
		]);
	},
);

it("bounds each package's major version, as the manual does", async () => {
	const [line] = /pip install .*/.exec(await readFile(PREDICT_SCRIPT, "utf8"))!;
	expect(line).toMatch(/^pip install( "\w+<\d+")+$/);
	const manual = await readFile(new URL("../../../docs/how-to/text-and-images.md", import.meta.url), "utf8");
	expect(manual).toContain(line);
});
