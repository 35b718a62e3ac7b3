import { describe, expect, it } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { hasCode } from "#crypto/error.ts";
import { openingShare, openKey } from "#crypto/threshold/encryption.ts";
import { type KeyShare, publicKey } from "#crypto/threshold/keyset.ts";
import { openFiles, readHeading, type SealedDescription, sealFiles } from "#node/threshold/encryptedFile.ts";
import { dealKey, holderNames } from "../../crypto/threshold/dealtKey.ts";

const { keyset, shares } = dealKey({ holders: holderNames(3), threshold: 2 });
const KEY = publicKey(keyset, "sealing");
const CONTENT = new TextEncoder().encode("modelcard");
const DESCRIPTION: SealedDescription = {
	format: "althing/sealed-files/1",
	federationId: "ab".repeat(32),
	key: toHex(KEY),
	files: [
		{ name: "model.onnx", sizeBytes: 5 },
		{ name: "nothing.txt", sizeBytes: 0 },
		{ name: "model-card.md", sizeBytes: 4 },
	],
	sealedAt: "2026-01-02T03:04:05.000Z",
	note: "for the review",
};

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array, void, void> {
	yield bytes;
}

async function seal(description = DESCRIPTION, content = CONTENT): Promise<Buffer> {
	const pieces: Uint8Array[] = [];
	for await (const piece of sealFiles(description, KEY, once(content))) pieces.push(piece);
	return Buffer.concat(pieces);
}

async function open(sealed: Uint8Array): Promise<Record<string, string>> {
	const { description, described, capsule, lengthBytes } = readHeading(sealed);
	const parts = shares.slice(1).map((share: KeyShare) => openingShare(keyset, described, capsule, share));
	const opened: Record<string, string> = {};
	const key = openKey(described, capsule, parts);
	for await (const { file, bytes } of openFiles(description, key, once(sealed.subarray(lengthBytes)))) {
		const { name } = description.files[file]!;
		opened[name] = (opened[name] ?? "") + new TextDecoder().decode(bytes);
	}
	return opened;
}

describe("sealed files", () => {
	it("say what they are, and give their files back to t holders", async () => {
		const sealed = await seal();
		expect(readHeading(sealed).description).toEqual(DESCRIPTION);
		expect(await open(sealed)).toEqual({ "model.onnx": "model", "model-card.md": "card" });
		expect(sealed.includes("modelcard")).toBe(false);
	});

	it("are refused when their description was changed, or they end early", async () => {
		const sealed = await seal();
		const renamed = Buffer.from(sealed);
		renamed.write("review", sealed.indexOf("review"));
		expect(readHeading(renamed).description).toEqual(DESCRIPTION);
		renamed.write("reveal", sealed.indexOf("review"));
		for (const damaged of [renamed, sealed.subarray(0, 18), sealed.subarray(0, 60)])
			expect(() => readHeading(damaged)).toThrow(
				expect.toSatisfy((error) => hasCode(error, "seal.unreadable")),
			);
		for (const other of [Buffer.from("PK..."), Buffer.alloc(0)])
			expect(() => readHeading(other)).toThrow(
				expect.toSatisfy((error) => hasCode(error, "seal.not_sealed")),
			);
	});

	it("hold exactly what they say", async () => {
		for (const content of [CONTENT.subarray(1), Buffer.concat([CONTENT, CONTENT])])
			await expect(open(await seal(DESCRIPTION, content))).rejects.toSatisfy((error) =>
				hasCode(error, "seal.unreadable"),
			);
	});

	it("take no names that lead elsewhere", async () => {
		for (const name of ["../model.onnx", "/etc/passwd", "a/b", ".profile", "a\nb", ""])
			await expect(seal({ ...DESCRIPTION, files: [{ name, sizeBytes: 9 }] })).rejects.toThrow();
	});
});
