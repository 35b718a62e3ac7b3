/** Measures how fast both verifiers check a bundle, and the size of an inclusion proof. */
import { execFileSync } from "node:child_process";
import { createReadStream } from "node:fs";
import { mkdtemp, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { generateIdentitySeed } from "../../crypto/primitives/identity.ts";
import { leafHash } from "../../crypto/primitives/merkle.ts";
import {
	deriveAuditKeys,
	logKeyOf,
	noteOf,
	signHead,
	textOf,
	witnessKeyOf,
} from "../../protocols/audit/witnessing/keys.ts";
import { writeBundleHeader } from "../../src/audit/bundle/bundleHeader.ts";
import { formatEntryProof } from "../../src/audit/bundle/entryProof.ts";
import { verifyExport } from "../../src/audit/bundle/verify.ts";
import { formatPolicy, parsePolicy } from "../../src/audit/notes/policy.ts";
import { cosign } from "../../src/audit/notes/signedNote.ts";
import { Frontier, type TreeHead } from "../../src/audit/tree/frontier.ts";
import { inclusionProof } from "../../src/audit/tree/proofs.ts";
import type { Bench } from "../bench.ts";

const ENTRY_BYTES = 300;
const WITNESSES = 4;
const ENTRIES_PER_WRITE = 4096;
const PYTHON_VERIFIER = join(import.meta.dirname, "../../sdk/python/src/althing_node");
const TIMED_PYTHON =
	"import sys, time; sys.path.append(sys.argv.pop(1)); import audit; assert audit.main() == 0; print(time.process_time())";

export const auditProofs: Bench<{ entries: readonly number[] }> = {
	name: "audit-proofs",
	summary: "verifying an exported audit log, in TypeScript and in Python",
	options: { entries: { description: "entries in the log", default: [1_000_000] } },
	libraries: [],
	notes: [
		`A file of entries of ${ENTRY_BYTES} bytes, under a checkpoint with ${WITNESSES} cosignatures.`,
		"The proof is that of the first entry, with the entry and the checkpoint: no other is longer.",
	],
	async run({ entries }) {
		const folder = await mkdtemp(join(tmpdir(), "althing-bench-"));
		try {
			return [
				{ title: "Verification", rows: await Array.fromAsync(entries, (size) => measure(size, folder)) },
			];
		} finally {
			await rm(folder, { recursive: true });
		}
	},
};

async function measure(size: number, folder: string) {
	const [bundleFile, policyFile] = [join(folder, "bundle"), join(folder, "policy")];
	const frontier = new Frontier();
	const levels: Uint8Array[][] = Array.from({ length: 64 }, () => []);
	for (let index = 0; index < size; index++)
		frontier.append(leafHash(Buffer.from(entry(index))), (height, hash) => levels[height]?.push(hash));
	const tree = {
		subtreeHash: async (height: number, index: number) => levels[height]?.[index] as Uint8Array,
	};
	const { note, policy } = witnessed(frontier.head());
	const proof = formatEntryProof({
		leaf: Buffer.from(entry(0)),
		index: 0,
		hashes: await inclusionProof(tree, 0, size),
		note,
	});
	await writeFile(
		bundleFile,
		bundle(await writeBundleHeader(tree, { size, note }, { from: 0, to: size }), size),
	);
	await writeFile(policyFile, policy);
	levels.length = 0;
	const before = process.cpuUsage();
	await verifyExport(createReadStream(bundleFile, { highWaterMark: 2 ** 20 }), {
		policy: parsePolicy(Buffer.from(policy)),
	});
	const { user, system } = process.cpuUsage(before);
	const printed = execFileSync("python3", [
		"-Bc",
		TIMED_PYTHON,
		PYTHON_VERIFIER,
		bundleFile,
		"--policy",
		policyFile,
	]);
	return {
		entries: size,
		bundleMB: (await stat(bundleFile)).size / 1e6,
		typeScriptCpuS: (user + system) / 1e6,
		pythonCpuS: Number(printed.toString().trim().split("\n").at(-1)),
		proofBytes: Buffer.byteLength(proof),
	};
}

function entry(index: number): string {
	return `${`{"index":${index},"salt":"`.padEnd(ENTRY_BYTES - 2, "x")}"}`;
}

function* bundle(header: string, size: number): Generator<string> {
	yield header;
	for (let from = 0; from < size; from += ENTRIES_PER_WRITE)
		yield Array.from(
			{ length: Math.min(ENTRIES_PER_WRITE, size - from) },
			(_, i) => `${entry(from + i)}\n`,
		).join("");
}

function witnessed(tree: TreeHead): { note: string; policy: string } {
	const head = signHead(deriveAuditKeys(generateIdentitySeed()), tree);
	const cosignatures = Array.from({ length: WITNESSES }, () => {
		const { published, witness } = deriveAuditKeys(generateIdentitySeed());
		return { keys: published, signature: cosign(witness, textOf(head), Math.floor(Date.now() / 1000)) };
	});
	const witnesses = cosignatures.map(({ keys }) => ({ key: witnessKeyOf(keys), owner: "witness" }));
	return {
		note: noteOf(head, cosignatures),
		policy: formatPolicy({ key: logKeyOf(head.keys), owner: "log" }, witnesses, WITNESSES),
	};
}
