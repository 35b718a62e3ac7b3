/**
 * Records the messages that four daemons of a commit send one another, as test/released/wire/COMMIT.json.br.
 * Usage: `node scripts/record-wire.ts COMMIT`.
 */
import { appendFileSync, copyFileSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { decodeCanonical, encodeCanonical } from "../crypto/encoding/cbor.ts";
import { decodeAgreementMessage } from "../protocols/agreement/index.ts";
import {
	type ChainLink,
	CharterChain,
	decodeFederationMessage,
	parseTicket,
} from "../protocols/federation/index.ts";
import { Fleet } from "../test/daemon/fleet.ts";
import { jobHashes, SCHEMAS, schemaDigests } from "../test/released/wire/build.ts";
import { fromBase64, type Recorded, writeRecording } from "../test/released/wire/recording.ts";
import { checkOut, programOf } from "./releases/earlierBuild.ts";
import { exercise, POLICY } from "./releases/exercise.ts";

const toBase64 = (bytes: Uint8Array) => Buffer.from(bytes).toString("base64");

/** Adds the tap to a checkout, and exports the schemas that it keeps private. */
function instrument(checkout: string): void {
	const folder = join(checkout, "node/network/libp2p");
	copyFileSync(join(import.meta.dirname, "releases/tap.mjs"), join(folder, "tap.mjs"));
	const lines = ['import { tap } from "./tap.mjs";', 'import { Wire as Tapped } from "./wire/wire.ts";'];
	appendFileSync(join(folder, "network.ts"), [...lines, "tap(Libp2pNetwork, Tapped);"].join("\n"));
	for (const [path, variable] of Object.values(SCHEMAS)) {
		const isExported = readFileSync(join(checkout, path), "utf8").includes(`export const ${variable}`);
		if (!isExported) appendFileSync(join(checkout, path), `export { ${variable} };\n`);
	}
}

async function sentBy(program: string): Promise<{ sent: Recorded[]; ticket: string }> {
	const fleet = await Fleet.start(4, () => ({ program, policy: POLICY }));
	try {
		const ticket = await exercise(fleet);
		for (const node of fleet.nodes) await node.stop();
		const lines = fleet.nodes.flatMap(({ directory }) =>
			readFileSync(join(directory, "sent.jsonl"), "utf8").trimEnd().split("\n"),
		);
		return { ticket, sent: lines.map((line) => JSON.parse(line)) };
	} finally {
		await fleet.end();
	}
}

/** Describes a value by its keys and kinds, without its data. */
function shapeOf(value: unknown): string {
	if (value instanceof Uint8Array) return "bytes";
	if (Array.isArray(value)) return `[${[...new Set(value.map(shapeOf))].sort()}]`;
	if (typeof value !== "object" || value === null) return typeof value;
	const fields = Object.entries(value).map(
		([key, inner]) => `${key}:${key === "kind" ? inner : shapeOf(inner)}`,
	);
	return `{${fields}}`;
}

/** Keeps the shortest message of each shape. */
function samplesOf(sent: readonly Recorded[]): Recorded[] {
	const groups = Map.groupBy(sent, ({ way, name, body }) => {
		const shape = way === "frame" || body === "" ? "" : shapeOf(decodeCanonical(fromBase64(body)));
		return `${way} ${name.replace(/[0-9a-f]{32}$/, "")} ${shape}`;
	});
	return [...groups.values()].map((group) => group.toSorted((a, b) => a.body.length - b.body.length)[0]!);
}

/** A candidate is sent the whole chain when it is admitted. */
function chainIn(sent: readonly Recorded[]): CharterChain {
	const links = new Map<number, ChainLink>();
	for (const { way, name, body } of sent) {
		if (way !== "message" || name !== "federation") continue;
		const message = decodeFederationMessage(fromBase64(body));
		if (message.kind === "chain") for (const link of message.links) links.set(link.charter.version, link);
	}
	return CharterChain.verify([...links.values()].sort((a, b) => a.charter.version - b.charter.version));
}

async function record(commit: string, checkout: string): Promise<void> {
	checkOut(commit, checkout);
	instrument(checkout);
	const { sent, ticket } = await sentBy(await programOf(checkout));
	const chain = chainIn(sent);
	const agreed = sent.filter(({ name }) => name.startsWith("agreement/"));
	const signed = agreed.flatMap(({ body }) => {
		const message = decodeAgreementMessage(fromBase64(body));
		return message.kind === "proposal" ? [toBase64(message.proposal.spec)] : [];
	});
	const { federationNames } = await import(
		pathToFileURL(join(checkout, "node/network/libp2p/wire/names.ts")).href
	);
	const { federationId, federation } = parseTicket(ticket);
	const samples = samplesOf(sent);
	// A leader sends the job's start itself, so only another member's messages can be replayed.
	const ofFirstJob = agreed.filter(({ name }) => name === agreed[0]?.name);
	const follower = ofFirstJob.find(({ body }) => "start" in decodeAgreementMessage(fromBase64(body)))?.to;
	writeRecording(commit, {
		schemas: await schemaDigests(checkout),
		ticket,
		topic: federationNames(federationId, federation).topic("rounds"),
		samples,
		agreement: ofFirstJob.filter(({ to }) => to === follower),
		chain: chain.links.map((link) => toBase64(encodeCanonical(link as never))),
		jobs: await Array.fromAsync(new Set(signed), async (job) => ({
			signed: job,
			...(await jobHashes(checkout, fromBase64(job), chain.head)),
		})),
	});
	console.log(`kept ${samples.length} of ${sent.length} messages`);
}

const [commit] = process.argv.slice(2);
if (commit === undefined) throw new Error("usage: node scripts/record-wire.ts COMMIT");
const folder = mkdtempSync(join(tmpdir(), "althing-record-"));
try {
	await record(commit, join(folder, "checkout"));
} finally {
	rmSync(folder, { recursive: true, force: true });
}
