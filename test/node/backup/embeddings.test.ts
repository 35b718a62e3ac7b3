/** What a backup keeps of a dataset with text. */
import { readdir, readFile, rm, writeFile } from "node:fs/promises";
import { expect, it, onTestFinished } from "vitest";
import { WEAK_PASSPHRASE_COST_FOR_TESTS } from "#crypto/primitives/passphraseEncryption.ts";
import { backUp } from "#node/backup/backup.ts";
import { restore } from "#node/backup/restore.ts";
import { checkWithPassphrase } from "#node/backup/verification.ts";
import { accountOf } from "#node/data/registered.ts";
import { readEncoder } from "#node/encoders/installed.ts";
import { createKeystore } from "#node/keystore/keystore.ts";
import { Site } from "../data/deliveries/site.ts";
import { addTiny, TEXT_MODEL } from "../encoders/tinyEncoders.ts";

const passphrase = "correct horse";

function notes(first: number): string {
	const lines = Array.from({ length: 60 }, (_, i) => `${first + i},${i % 3 ? "calm,no" : "a pain,yes"}\n`);
	return `n,note,ill\n${lines.join("")}`;
}

it("restores the embeddings of every delivery, their split, their account and the encoder", {
	tags: "slow",
}, async () => {
	const [lost, restored] = [new Site(), new Site()];
	await lost.start();
	onTestFinished(() => lost.end());
	const cost = WEAK_PASSPHRASE_COST_FOR_TESTS;
	await createKeystore({ directory: lost.root, passphrase, cost, storeKey: new Uint8Array(32) });

	const note = await addTiny(lost.path("encoders"), TEXT_MODEL);
	const label = { kind: "class", column: "ill", classes: ["no", "yes"] };
	const features = { scale: "none", columns: { n: { kind: "number", bounds: [0, 200] }, note } };
	const path = await lost.write("may.csv", notes(0));
	await lost.add("set", { path, description: { name: "set", label, features } });
	await lost.extend("set", { path: await lost.write("june.csv", notes(100)) });
	const inputsAt = (site: Site) => site.datasets.parts("set", undefined, { float32Codes: true });
	const before = await inputsAt(lost);
	expect(before.train.rows + before.heldOut.rows).toBe(120);

	const makeBackup = () =>
		backUp(lost.root, lost.path("backup"), { verify: () => checkWithPassphrase(lost.root, passphrase) });
	const embeddings = (await readdir(lost.path("embeddings/set"))).map((name) => `embeddings/set/${name}`);
	expect(embeddings).toHaveLength(2);
	const encoder = ["encoder.json", "model.onnx"].map((name) => `encoders/${note.encoder.sha256}/${name}`);
	for (const path of [...embeddings, ...encoder]) {
		const intact = await readFile(lost.path(path));
		for (const damaged of [intact.with(3, intact[3]! ^ 1), intact.subarray(1)]) {
			await writeFile(lost.path(path), damaged);
			await expect(makeBackup()).rejects.toMatchObject({ code: "backup.damaged_source", facts: { path } });
		}
		await writeFile(lost.path(path), intact);
	}

	await makeBackup();
	for (const folder of ["embeddings", "encoders"]) await rm(lost.path(folder), { recursive: true });
	restored.root = lost.path("restored");
	await restore({ backup: lost.path("backup"), dataDirectory: restored.root, passphrase });
	await restored.start();
	onTestFinished(() => restored.stop());

	expect(await inputsAt(restored)).toEqual(before);
	expect(accountOf(restored.datasets.require("set"))).toBe(accountOf(lost.datasets.require("set")));
	await expect(readEncoder(restored.path("encoders"), note.encoder)).resolves.toMatchObject({
		recipe: { kind: "text" },
	});

	await restored.datasets.remove({ name: "set" });
	expect(await readdir(restored.path("embeddings"))).toEqual([]);
	expect(Object.keys((await checkWithPassphrase(restored.root, passphrase)).digests).join()).not.toContain(
		"embeddings",
	);
});
