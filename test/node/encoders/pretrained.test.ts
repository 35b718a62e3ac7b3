/** Downloads the suggested text encoder (90 MB), and compares it with the Python library. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { makeEncoder } from "#node/encoders/adding.ts";
import { embedAll } from "#node/encoders/encoder.ts";
import { withFilesOnHub } from "#node/encoders/hub.ts";
import { columnWith, storeEncoder } from "#node/encoders/installed.ts";
import { windowsOf } from "#node/encoders/textEncoder.ts";
import { Connector } from "#node/outbound/connector.ts";

const NAME = "Xenova/all-MiniLM-L6-v2";

/** From transformers and PyTorch with sentence-transformers/all-MiniLM-L6-v2: the tokens, and the first four numbers. */
const REFERENCES = [
	{
		text: "Chest pain since noon.",
		ids: [101, 3108, 3255, 2144, 11501, 1012, 102],
		start: [0.035333, 0.090512, 0.049561, 0.099464],
	},
	{
		text: "Überweisung: Müller, 38,5 °C 😀 naïve",
		ids: [101, 19169, 19845, 19729, 2290, 1024, 12304, 1010, 4229, 1010, 1019, 6362, 100, 15743, 102],
		start: [-0.045269, 0.043037, -4.4e-5, 0.062489],
	},
	{
		text: "患者は胸痛を訴えた",
		ids: [101, 100, 100, 1672, 100, 100, 1690, 100, 1649, 30187, 102],
		start: [0.015012, 0.095822, 0.040272, 0.03094],
	},
	{
		text: "रोगी को बुखार है",
		ids: [101, 1333, 29879, 29853, 29878, 1315, 29879, 1329, 29852, 29876, 29869, 1339, 102],
		start: [-0.042448, 0.050042, -0.045899, 0.010697],
	},
	{
		text: "a\u200bb\tc\u0007 [SEP] don't",
		ids: [101, 11113, 1039, 102, 2123, 1005, 1056, 102],
		start: [0.012117, 0.02785, -0.030131, 0.017834],
	},
];

it("tokenizes and embeds as transformers does, alone or among others", { tags: "slow" }, async () => {
	const folder = await mkdtemp(join(tmpdir(), "althing-pretrained-"));
	onTestFinished(() => rm(folder, { recursive: true }));
	const { recipe, files } = await withFilesOnHub(
		NAME,
		{ connector: await Connector.open(folder), environment: process.env, folder },
		(read) => makeEncoder(NAME, read),
	);
	const column = { name: "note", ...columnWith(await storeEncoder(folder, NAME, recipe, files)) };

	const texts = REFERENCES.map(({ text }) => Buffer.from(text));
	const embeddings = await embedAll(folder, column, texts);
	const windowsIn = windowsOf(files, 256);
	for (const [i, { text, ids, start }] of REFERENCES.entries()) {
		expect(windowsIn(text)).toEqual([ids]);
		expect([...embeddings[i]!.subarray(0, 4)]).toEqual(start.map((value) => expect.closeTo(value, 5)));
	}
	expect(await embedAll(folder, column, texts.slice(-1))).toEqual(embeddings.slice(-1));
});
