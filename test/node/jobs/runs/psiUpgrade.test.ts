/** A comparison that an earlier release left on the disk is not continued with keys that are normalized differently. */
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { commonList } from "#crypto/psi/commonList.ts";
import { namesOf } from "#crypto/psi/keyedValues.ts";
import { hashKey } from "#crypto/psi/keyHash.ts";
import { PsiFiles } from "#node/jobs/runs/psi/psiFiles.ts";
import { commonOrder, KEYS_AS_WRITTEN, keyRecords } from "#src/techniques/psi/keyRecords.ts";

it("resumes an exchange only if its key list records the current normalization", async () => {
	const directory = await mkdtemp(join(tmpdir(), "althing-psi-"));
	onTestFinished(() => rm(directory, { recursive: true }));
	const files = new PsiFiles(directory);
	const listed = { keys: 4, added: 0, records: 3, unreadable: 0 };
	await files.list(async () => listed);
	await files.open({ id: randomBytes(32), nonce: randomBytes(16), blind: randomBytes(32) });
	await files.close();
	const reopened = async () => {
		const again = new PsiFiles(directory);
		const found = [await again.isOutdated(), (await again.interrupted())?.listed];
		await again.close();
		return found;
	};
	expect(await reopened()).toEqual([false, listed]);

	const path = join(files.keys, "state");
	const { list } = decodeCanonical(await readFile(path)) as { list: Uint8Array };
	await writeFile(path, encodeCanonical({ list, ...listed }));
	expect(await reopened()).toEqual([true, undefined]);
});

it("refuses a list of common keys that holds a key as an earlier release read it", () => {
	const context = randomBytes(32);
	const records = keyRecords(["106.0"], KEYS_AS_WRITTEN, context, 4);
	const align = (normal: string) => () => commonOrder(commonList(namesOf(hashKey(context, normal))), records);
	expect(align("106")).not.toThrow();
	expect(align("1060")).toThrow(expect.objectContaining({ code: "psi.keys_changed" }));
});
