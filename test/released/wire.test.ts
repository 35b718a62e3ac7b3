/** This build reads what earlier builds sent, and changes the wire only under a new capability or version. See wire/README.md. */
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import * as addresses from "../../node/federation/addressExchange.ts";
import * as links from "../../node/federation/links/linkReports.ts";
import * as absences from "../../node/jobs/runtime/absences.ts";
import { readHello } from "../../node/network/libp2p/links/hello.ts";
import { decodeFrame, FRAME } from "../../node/network/libp2p/wire/frames.ts";
import { federationNames } from "../../node/network/libp2p/wire/names.ts";
import { decodeAgreementMessage, JobAgreement } from "../../protocols/agreement/index.ts";
import { decodeAnswer, decodeQuestion } from "../../protocols/audit/reconciliation/messages.ts";
import { decodeWitnessMessage } from "../../protocols/audit/witnessing/messages.ts";
import {
	CharterChain,
	decodeFederationMessage,
	electorateOf,
	parseTicket,
} from "../../protocols/federation/index.ts";
import { decodeGossipMessage } from "../../protocols/gossip/messages.ts";
import { decodeMpcMessage } from "../../protocols/mpc/messages.ts";
import { decodeRoundMessage, encodeRoundMessage } from "../../protocols/mpc/rounds/messages.ts";
import { decodeOfferMessage } from "../../protocols/offers/messages.ts";
import { decodeOffers } from "../../protocols/offers/offerList.ts";
import { decodeManyMessage } from "../../protocols/psi/many/messages.ts";
import { decodePsiMessage } from "../../protocols/psi/messages.ts";
import { decodeKeyMessage } from "../../protocols/threshold/messages.ts";
import { decodeKeyRequestMessage } from "../../protocols/threshold/requests/messages.ts";
import { decodeTrainingMessage } from "../../protocols/training/messages.ts";
import { commonVersion, newestOf, SPOKEN, type Spoken } from "../../protocols/version.ts";
import { bytes } from "../../protocols/wire.ts";
import { decodeEntry } from "../../src/audit/entry.ts";
import { type Digests, jobHashes, schemaDigest, schemaDigests } from "./wire/build.ts";
import { EXTENSION, fromBase64, type Recorded, readRecording } from "./wire/recording.ts";

const ROOT = join(import.meta.dirname, "../..");
const FOLDER = join(import.meta.dirname, "wire");

/** The digests that each protocol version or capability set, oldest first. */
const changes: Record<string, Digests> = JSON.parse(readFileSync(join(FOLDER, "changes.json"), "utf8"));

/** Returns the schemas of a build that speaks this, according to changes.json. */
function declaredFor(spoken: Spoken): Digests {
	const has = (name: string) =>
		name.startsWith("protocol ")
			? Number(name.split(" ")[1]) <= newestOf(spoken)
			: spoken.capabilities?.includes(name);
	return Object.assign(
		{},
		...Object.entries(changes).flatMap(([name, digests]) => (has(name) ? [digests] : [])),
	);
}

type Reader = (body: Uint8Array) => Uint8Array;

/** Signatures cover the encoding, so a reader must neither add nor drop anything. */
const reencoded =
	(decode: (body: Uint8Array) => unknown): Reader =>
	(body) =>
		encodeCanonical(decode(body) as never);

const parsedBy = (schema: z.ZodType) => reencoded((body) => schema.parse(decodeCanonical(body)));

const READERS: Readonly<Record<string, Reader>> = {
	"message federation": reencoded(decodeFederationMessage),
	"request federation/join": reencoded(decodeFederationMessage),
	"response federation/join": reencoded((body) =>
		(decodeCanonical(body) as unknown as Uint8Array[]).map(reencoded(decodeFederationMessage)),
	),
	"message agreement/": reencoded(decodeAgreementMessage),
	"message training/": reencoded(decodeTrainingMessage),
	"message training_on_shares/": (body) => encodeRoundMessage(decodeRoundMessage(body)),
	"message gossip/": reencoded(decodeGossipMessage),
	"message mpc/": reencoded(decodeMpcMessage),
	"message psi/": reencoded(decodePsiMessage),
	"message psi_of_many/": reencoded(decodeManyMessage),
	"message keys": reencoded(decodeKeyMessage),
	"message key-requests": reencoded(decodeKeyRequestMessage),
	"message witnessing": reencoded(decodeWitnessMessage),
	"request audit/messages": reencoded(decodeQuestion),
	"response audit/messages": reencoded((body) => {
		const answer = decodeAnswer(body);
		for (const { leaf } of answer.statements) expect(decodeEntry(leaf).type).toBe("messages.sent");
		return answer;
	}),
	"request addresses": parsedBy(addresses.questionSchema),
	"response addresses": parsedBy(addresses.answerSchema),
	"request job-absences": parsedBy(absences.questionSchema),
	"response job-absences": parsedBy(absences.answerSchema),
	"message links": parsedBy(links.reportSchema),
	"message offers": reencoded((body) => {
		const message = decodeOfferMessage(body);
		if (message.kind === "answer" && message.list) decodeOffers(message.list);
		return message;
	}),
};

/** Hints that affect no decision. Their readers are private to the services that use them. */
const HINTS = [
	"announcement rounds",
	"request round-wait",
	"response round-wait",
	"request clock",
	"response clock",
];

/** Nodes use these only while a round stalls or a link is missing, so a recording may lack them. */
const OCCASIONAL_ROUTES = / (job-absences|links)$/;
/** The routes that are newer than a recording. */
const LATER_ROUTES: Readonly<Record<string, RegExp>> = { e4e9ce67: / addresses$/ };

const routeOf = ({ way, name }: Recorded) => `${way} ${name.replace(/[0-9a-f]{32}$/, "")}`;

// Spec: VER-2
it("the wire changes only with a new capability or protocol version", async () => {
	const advice =
		"Gate the change, and list the new digests under its capability or version in wire/changes.json";
	expect(await schemaDigests(ROOT), advice).toEqual(declaredFor(SPOKEN));
});

it("a schema's digest follows its keys, values and lengths, but not its descriptions", () => {
	const plain = { kind: z.enum(["a"]), id: bytes(16) };
	const variants = [{}, { more: z.int().optional() }, { kind: z.enum(["a", "b"]) }, { id: bytes(32) }];
	const digests = variants.map((change) => schemaDigest(z.strictObject({ ...plain, ...change })));
	expect(new Set(digests).size).toBe(variants.length);
	expect(schemaDigest(z.strictObject(plain).describe("Words."))).toBe(digests[0]);
});

const commits = readdirSync(FOLDER).flatMap((name) =>
	name.endsWith(EXTENSION) ? [basename(name, EXTENSION)] : [],
);

describe.each(commits)("the messages of %s", (commit) => {
	const recording = readRecording(commit);
	const ticket = parseTicket(recording.ticket);
	const names = federationNames(ticket.federationId, ticket.federation);
	const frames = recording.samples.flatMap(({ way, body }) =>
		way === "frame" ? [decodeFrame(fromBase64(body))] : [],
	);
	const ours = {
		...SPOKEN,
		softwareVersion: "test",
		federation: names.tag,
		charterVersion: 1,
		messagesPerSecond: 1,
		maxBlobBytes: 1,
	};
	const theirs = readHello(frames.find(({ type }) => type === FRAME.hello)!.body, ours);
	const chain = CharterChain.verify(
		recording.chain.map((link) => decodeCanonical(fromBase64(link))),
		ticket.federationId,
	);

	it("open a link, and share this build's topics", () => {
		expect(commonVersion(theirs, ours)).toBe(newestOf(theirs));
		// A build without a range demands its own version in this field.
		if (theirs.newestProtocolVersion === undefined) expect(ours.protocolVersion).toBe(theirs.protocolVersion);
		expect(names.topic("rounds")).toBe(recording.topic);
	});

	it("have the schemas that changes.json lists for that build", () => {
		expect(declaredFor(theirs)).toEqual(recording.schemas);
	});

	it("are read without a change, in every protocol", () => {
		const messages = recording.samples.filter((one) => one.way !== "frame" && !HINTS.includes(routeOf(one)));
		const sent = new Set(messages.map(routeOf));
		const routes = Object.keys(READERS).filter((route) =>
			OCCASIONAL_ROUTES.test(route) ? sent.has(route) : !LATER_ROUTES[commit]?.test(route),
		);
		expect(sent).toEqual(new Set(routes));
		for (const message of messages) {
			const read = READERS[routeOf(message)]!(fromBase64(message.body));
			expect(Buffer.from(read).toString("base64"), routeOf(message)).toBe(message.body);
		}
	});

	// Spec: SIG-4
	it("lead a member to the job's certified start, without a fault", () => {
		const sent = recording.agreement.map(({ from, body }) => ({
			from: from!,
			message: decodeAgreementMessage(fromBase64(body)),
		}));
		const [proposal] = sent.flatMap(({ message }) => (message.kind === "proposal" ? [message.proposal] : []));
		const agreement = new JobAgreement({
			// The recipient's key is not recorded, so what this machine signs is void. The other three form a quorum.
			self: { peer: recording.agreement[0]!.to!, sign: () => new Uint8Array(64) } as never,
			proposal: proposal!,
			electorate: electorateOf(chain.head),
			minimumCohort: chain.head.rules.minimumCohort,
			gatherMs: 5000,
			leaderTimeoutMs: 3000,
			random: randomBytes,
			writeAheads: [],
		});
		const steps = [
			agreement.start(0),
			...sent.map(({ from, message }) => agreement.receive(from, message, 0)),
		];
		expect(steps.flatMap(({ faults = [] }) => faults)).toEqual([]);
		expect(agreement.started?.start.participants).toHaveLength(4);
	});

	// Spec: VER-2
	it("hold jobs that keep their hash and plan", { tags: "slow" }, async () => {
		for (const { signed, ...hashes } of recording.jobs)
			expect(await jobHashes(ROOT, fromBase64(signed), chain.head)).toEqual(hashes);
	});
});

it("the recording of 0.4.0 has an exact and a private study", () => {
	const jobs = readRecording("d6ae07fd").jobs.map(({ signed }) => decodeCanonical(fromBase64(signed)));
	for (const [mechanism, revision] of [
		["none", 4],
		["distributed_gaussian", 2],
	])
		expect(jobs).toContainEqual(
			expect.objectContaining({
				technique: "study",
				revision,
				privacy: expect.objectContaining({ mechanism }),
			}),
		);
});
