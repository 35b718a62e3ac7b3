import { spawnSync } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it, onTestFinished } from "vitest";
import { hashedWords } from "#node/encoders/hashedWords.ts";
import { decodeImage } from "#node/encoders/images.ts";
import { PREDICT_SCRIPT } from "#node/encoders/recipe.ts";
import { HAS_RUNTIMES, python as withPackages } from "../models/trees/python.ts";
import { bytesOf, DICOM, gapBetween, IMAGES, PIXELS } from "./fixtures.ts";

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

it.skipIf(!HAS_RUNTIMES)(
	"reads texts and images as the node does in each version, or names the package that it needs",
	{ tags: "python", timeout: 120_000 },
	async () => {
		const inBoth = (cases: string[]) =>
			cases.flatMap((one) => ([1, 2] as const).map((rules) => [one, rules] as const));
		const texts = inBoth([
			"ผู้ป่วยเจ็บหน้าอก 38.5°C ยาaspirin ๒เม็ด ก ่",
			"ເຈັບໜ້າເອິກ",
			"ឈឺ\u200bទ្រូង។",
			"ရင်ဘတ်အောင့်",
			"Pain 胸痛",
		]);
		const named = [...Object.entries(IMAGES.read), ...Object.entries(DICOM.read)];
		const images = inBoth(named.map(([, { file }]) => file));
		const folder = await mkdtemp(join(tmpdir(), "althing-predict-"));
		onTestFinished(() => rm(folder, { recursive: true }));
		const frames = [DICOM.refused["of two frames"]!.file, 2];
		await writeFile(
			join(folder, "cases.json"),
			JSON.stringify({ texts, images: [...images, frames], pixels: PIXELS }),
		);

		const script = [join(import.meta.dirname, "predictCases.py"), fileURLToPath(PREDICT_SCRIPT)];
		const { words, squares } = JSON.parse(await withPackages([...script, join(folder, "cases.json")]));
		expect(words).toEqual(texts.map(([text, version]) => [...hashedWords(text, 64, version)]));
		expect(squares.pop()).toMatch(/several pages or frames/);
		for (const [i, [file, version]] of images.entries()) {
			const square = await decodeImage(bytesOf(file), PIXELS, version);
			expect(gapBetween(bytesOf(squares[i]), square), named[i >> 1]![0]).toBeLessThanOrEqual(1);
		}
	},
);

it("bounds each package's major version, as the manual does", async () => {
	const [line] = /pip install .*/.exec(await readFile(PREDICT_SCRIPT, "utf8"))!;
	expect(line).toMatch(/^pip install( "\w+<\d+")+$/);
	const manual = await readFile(new URL("../../../docs/how-to/text-and-images.md", import.meta.url), "utf8");
	expect(manual).toContain(line);
});
