import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { logKeyOf, noteOf, signHead, textOf, witnessKeyOf } from "#protocols/audit/witnessing/keys.ts";
import { writeBundleHeader } from "#src/audit/bundle/bundleHeader.ts";
import { formatEntryProof } from "#src/audit/bundle/entryProof.ts";
import { formatPolicy } from "#src/audit/notes/policy.ts";
import {
	cosign,
	cosignedSeconds,
	formatVerifierKey,
	parseNote,
	verifierKey,
} from "#src/audit/notes/signedNote.ts";
import { toBase64 } from "#src/audit/notes/syntax.ts";
import { inclusionProof } from "#src/audit/tree/proofs.ts";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import { type Case, hasPython, verdicts } from "./bothVerifiers.ts";
import { keysOf, logOf, type MadeLog, madeLog } from "./madeLogs.ts";

const NOW = 1_800_000_000;
const owner = keysOf(0);
const witnesses = [1, 2, 3].map(keysOf);
const policy = formatPolicy(
	{ key: logKeyOf(owner.published), owner: "Clinic\nquorum none" },
	witnesses.map(({ published }) => ({ key: witnessKeyOf(published), owner: "Bank" })),
	2,
);

function noted(log: MadeLog, cosigners = witnesses.slice(0, 2), signer = owner): string {
	const head = signHead(signer, log.head());
	return noteOf(
		head,
		cosigners.map(({ published, witness }) => ({
			keys: published,
			signature: cosign(witness, textOf(head), NOW),
		})),
	);
}

async function bundled(
	log: MadeLog,
	{ from = 0, to = log.lines.length, note = noted(log), sizes = [] as number[] } = {},
) {
	const header = await writeBundleHeader(log, { size: log.lines.length, note }, { from, to }, sizes);
	return `${header}${log.lines.slice(from, to).join("\n")}\n`;
}

async function proven(log: MadeLog, index: number, note = noted(log)): Promise<string> {
	const hashes = await inclusionProof(log, index, log.lines.length);
	return formatEntryProof({ leaf: log.leaves[index] as Buffer, index, hashes, note });
}

const log = madeLog(21);
const file = await bundled(log);
const line = (index: number) => `${log.lines[index]}\n`;
const holds = (from = 0, to = 21, { size, root } = log.head()) =>
	`${from}-${to} of ${size} ${toBase64(root)}`;
const knownAt = (size: number, forkedAt?: number) => [noted(madeLog(size, forkedAt), [])];

async function expectVerdicts(cases: Record<string, [expected: string, differences: Partial<Case>]>) {
	const found = await verdicts(
		Object.values(cases).map(([, differences]) => ({ file, policy, ...differences })),
	);
	for (const [i, [name, [expected]]] of Object.entries(cases).entries())
		expect(found[i], name).toBe(expected);
}

test("an edit, a truncation, a reordering, a rollback and a fork are each caught", async () => {
	const fork = madeLog(25, 9);
	const backup = await bundled(madeLog(12));
	await expectVerdicts({
		untouched: [holds(), { known: [...knownAt(13), ...knownAt(21)], cosignedSinceSeconds: NOW }],
		edited: ["audit.altered", { file: file.replace(line(7), line(7).replace("Þóra", "Loki")) }],
		truncated: ["audit.truncated", { file: file.replace(line(20), "") }],
		"truncated in a line": ["audit.truncated", { file: file.slice(0, -1) }],
		"truncated, and called a range": ["audit.incomplete", { file: await bundled(log, { to: 20 }) }],
		"without its beginning": ["audit.incomplete", { file: await bundled(log, { from: 1 }) }],
		reordered: ["audit.out_of_order", { file: file.replace(line(3) + line(4), line(4) + line(3)) }],
		"reordered and signed": ["audit.out_of_order", { file: await bundled(logOf(log.lines.toReversed())) }],
		"with a gap": ["audit.out_of_order", { file: file.replace(line(3), "") }],
		"added to": ["audit.malformed", { file: `${file}{"index":21,}\n` }],
		"rolled back, by a known checkpoint": ["audit.rolled_back", { file: backup, known: knownAt(13) }],
		"rolled back, by the time": ["audit.stale", { file: backup, cosignedSinceSeconds: NOW + 1 }],
		"forked, with one corrupt witness": [
			"audit.not_witnessed",
			{ file: await bundled(fork, { note: noted(fork, witnesses.slice(2)) }) },
		],
		"forked, with all corrupt": ["audit.forked", { file: await bundled(fork), known: knownAt(10) }],
	});
});

test("every range and every entry of a log verifies", async () => {
	const note = noted(log);
	const known = knownAt(6);
	const cases: Parameters<typeof expectVerdicts>[0] = {};
	for (let from = 0; from < 21; from++) {
		cases[`entry ${from}`] = [holds(from, from + 1), { file: await proven(log, from, note) }];
		for (let to = from + 1; to <= 21; to++)
			cases[`${from}-${to}`] = [
				holds(from, to),
				{ file: await bundled(log, { from, to, note, sizes: [6] }), known, partial: true },
			];
	}
	const range = { file: await bundled(log, { from: 9, to: 12, sizes: [6] }), partial: true };
	await expectVerdicts({
		...cases,
		"a fork before the range": ["audit.forked", { ...range, known: knownAt(6, 2) }],
		"no proof for what is known": ["audit.unlinked", { ...range, known: knownAt(5) }],
		"another place": ["audit.altered", { file: (await proven(log, 4)).replace("index 4", "index 5") }],
		"an entry without witnesses": ["audit.not_witnessed", { file: await proven(log, 4, noted(log, [])) }],
	});
});

test("only the policy's keys count, each once, as its groups say", async () => {
	const signedBy = async (cosigners: number[], signer = 0) => ({
		file: await bundled(log, { note: noted(log, cosigners.map(keysOf), keysOf(signer)) }),
	});
	const ruled = (rules: string) => ({ policy: policy.slice(0, policy.indexOf("group")) + rules });
	const nested = ruled("group a any w1 w2\n\tgroup b all a w3 \nquorum b\n");
	const alias = formatVerifierKey(
		verifierKey("witness", "alias", witnessKeyOf(keysOf(1).published).publicKey),
	);
	const weak = Uint8Array.of(4, 1, ...new Uint8Array(31));
	const weakKey = `weak+${toHex(sha256(Buffer.from("weak\n"), weak)).slice(0, 8)}+${toBase64(weak)}`;
	await expectVerdicts({
		"strangers beside a quorum": [holds(), await signedBy([7, 1, 3])],
		"strangers in its place": ["audit.not_witnessed", await signedBy([7, 0, 3])],
		"one witness twice": ["audit.not_witnessed", await signedBy([1, 1])],
		"another log": ["audit.unknown_log", await signedBy([1, 2], 7)],
		"another size": ["audit.bad_signature", { file: file.replace("\n21\n", "\n20\n") }],
		"both groups": [holds(), { ...nested, ...(await signedBy([2, 3])) }],
		"one group": ["audit.not_witnessed", nested],
		"nobody needed": [holds(), { ...ruled("quorum none\n"), ...(await signedBy([])) }],
		"nobody to tell the time": [
			"audit.stale",
			{ ...ruled("quorum none\n"), ...(await signedBy([])), cosignedSinceSeconds: 0 },
		],
		"no quorum": ["audit.bad_policy", ruled("")],
		"two quorums": ["audit.bad_policy", ruled("quorum w1\nquorum none\n")],
		"a member twice": ["audit.bad_policy", ruled("group a 2 w1 w1\nquorum a\n")],
		"none as a member": ["audit.bad_policy", ruled("group a any none\nquorum a\n")],
		"a threshold of 0": ["audit.bad_policy", ruled("group a 0 w1\nquorum a\n")],
		"a key twice": ["audit.bad_policy", ruled(`witness x ${alias}\nquorum w1\n`)],
		"a key of small order": ["audit.bad_policy", ruled(`witness x ${weakKey}\nquorum w1\n`)],
	});
});

test("a bundle is read in pieces, and no line may be endless", { tags: "slow" }, async () => {
	const large = logOf(
		Array.from({ length: 7 }, (_, index) => JSON.stringify({ index, text: "x".repeat(700_000) })),
	);
	await expectVerdicts({
		large: [holds(0, 7, large.head()), { file: await bundled(large) }],
		endless: ["audit.malformed", { file: file.slice(0, -1) + "x".repeat(2 ** 21) }],
		empty: ["audit.malformed", { file: "" }],
	});
});

test.runIf(hasPython)(
	"both verifiers name the same flaw in 1,500 random mutations, and accept no changed file",
	{ tags: ["slow", "python"] },
	async () => {
		const random = seededRandomForTests(16);
		const below = (end: number) => Math.floor(random() * end);
		const odd = [
			"\n",
			"\n\n",
			" ",
			"\r",
			"\t",
			"0",
			"9",
			"=",
			"+",
			"A",
			"\xff",
			"\xc2\x85",
			"\xef\xbb\xbf",
			"\x7f",
		];
		const mutated = (text: string): Buffer => {
			const octets = Buffer.from(text).toString("latin1");
			const parts = octets.split(["", /(?<=\n)/, /(?=[ \n])/][below(3)] as string | RegExp);
			const others = [[], [odd[below(odd.length)]], [parts[below(parts.length)]]][below(3)] as string[];
			const removed = below(12) === 0 ? parts.length : others.length === 0 ? 1 : below(2);
			return Buffer.from(parts.toSpliced(below(parts.length), removed, ...others).join(""), "latin1");
		};
		const files = [file, await bundled(log, { from: 5, to: 14 }), await proven(log, 11)];
		const cases = Array.from({ length: 1500 }, (_, i): Case => {
			const original = files[i % 4];
			return original === undefined
				? { file, policy: mutated(policy) }
				: { file: mutated(original), policy, partial: true };
		});
		const found = await verdicts(cases);
		// A signature or a proof may be there twice.
		const distinctLines = (text: string | Buffer = "") => new Set(text.toString().split("\n"));
		for (const [i, one] of cases.entries())
			if (!found[i]?.startsWith("audit."))
				expect(distinctLines(one.file)).toEqual(distinctLines(files[i % 4] ?? file));
		expect(new Set(found).size).toBeGreaterThanOrEqual(10);
	},
);

test("keys, checkpoint, cosignature and proof are those of the Go implementations, byte for byte", async () => {
	const read = (name: string) =>
		readFileSync(new URL(`../../vectors/torchwood/${name}`, import.meta.url), "utf8");
	const theirs = { file: read("entry.tlog-proof"), policy: read("policy.txt") };
	const seconds = cosignedSeconds(parseNote(theirs.file).signatures[1]?.signature as Uint8Array);
	const [head, { published, witness }] = [signHead(owner, log.head()), keysOf(1)];
	const note = noteOf(head, [{ keys: published, signature: cosign(witness, textOf(head), seconds) }]);
	expect(await proven(log, 11, note)).toBe(theirs.file);
	await expectVerdicts({ theirs: [holds(11, 12), theirs] });
});
