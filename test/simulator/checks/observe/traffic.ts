/** What the packets show about each job. It uses the product's CBOR decoder, and none of its schemas or rules. */
import { decodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import type { SentPacket, Simulation, Site } from "../../runtime/index.ts";

interface Privacy {
	readonly epsilon?: number;
	readonly delta?: number;
}

/** The keys of a signed job that the checks read. */
export interface SignedJob {
	readonly technique: string;
	readonly data: { readonly set: string };
	readonly waitFor?: string | readonly string[];
	readonly privacy?: Privacy;
	readonly query?: { readonly privacy?: Privacy };
	readonly model?: { readonly kind: string };
	readonly training?: { readonly rounds: number; readonly finalEvaluationShare?: number };
	readonly aggregation?: { readonly assumedCorrupt?: number; readonly minimumSurvivors?: number };
}

/** A masked vector that left a node, by itself or inside the sum that the node proposed. */
export interface Vector {
	readonly site: Site;
	readonly iteration: number;
	/** How often the node had exited before. */
	readonly life: number;
	readonly atMs: number;
}

export interface RoundTraffic {
	readonly beganAtMs: number;
	/** By the hash that identifies each. */
	readonly vectors: Map<string, Vector>;
	/** The iterations in which a member began to unmask the sum of a full session. */
	readonly opened: Set<number>;
}

/** A signed statement of consensus. A `vote` and a `final` have a value, and a `skip` has none. */
export interface Statement {
	readonly kind: string;
	readonly value?: string;
}

export interface JobTraffic {
	readonly id: string;
	readonly beganAtMs: number;
	spec?: SignedJob;
	submitter?: string;
	/** When a round began or a member answered, for the last time. */
	advancedAtMs: number;
	readonly rounds: Map<number, RoundTraffic>;
	/** Whether each peer that answered has accepted. */
	readonly answers: Map<string, boolean>;
	/** The peers that asked to join after the start. */
	readonly lateJoiners: Set<string>;
	/** What each peer has signed, by the peer, the decision and the iteration. */
	readonly statements: Map<string, Statement[]>;
	/** When each site first sent a message of the job's rounds. */
	readonly runningSinceMs: Map<Site, number>;
}

// biome-ignore lint/suspicious/noExplicitAny: the nodes are honest, so their messages have the specified shapes
type Decoded = any;

const UNMASKING = ["collect", "reveal", "opening"];

function decode(value: unknown): Decoded {
	return value instanceof Uint8Array ? decodeCanonical(value) : value;
}

export class Traffic {
	readonly jobs = new Map<string, JobTraffic>();
	/** Called when a job advances. */
	onAdvance = () => {};
	readonly #simulation: Simulation;
	readonly #owners = new Map<string, Site>();

	constructor(simulation: Simulation) {
		this.#simulation = simulation;
		simulation.tap((packet) => this.#read(packet));
	}

	/** Returns the site that has a peer id, or had it before a restore. */
	findOwner(peer: string): Site | undefined {
		return this.#owners.get(peer) ?? this.#simulation.sites.find((site) => site.peer === peer);
	}

	#read({ kind, channel, from, body, atMs }: SentPacket): void {
		const site = this.#simulation.sites.find(({ name }) => name === from)!;
		this.#owners.set(site.peer, site);
		const [protocol, id] = channel.split("/");
		if (kind !== "message" || id === undefined || (protocol !== "agreement" && protocol !== "training"))
			return;

		const job = this.#findJob(id, atMs);
		const message = decode(body);
		if (protocol === "agreement") this.#readAgreement(job, message, atMs);
		else if (!job.runningSinceMs.has(site)) job.runningSinceMs.set(site, atMs);
		if (message.kind === "decision") noteStatements(job, `start ${message.generation ?? 0}`, message.message);
		if (message.kind === "sum") this.#readSum(job, message, atMs);
	}

	#findJob(id: string, atMs: number): JobTraffic {
		const job = this.jobs.get(id) ?? {
			id,
			beganAtMs: atMs,
			advancedAtMs: atMs,
			rounds: new Map(),
			answers: new Map(),
			lateJoiners: new Set(),
			statements: new Map(),
			runningSinceMs: new Map(),
		};
		this.jobs.set(id, job);
		return job;
	}

	#readAgreement(job: JobTraffic, { kind, proposal, response, reveal }: Decoded, atMs: number): void {
		if (kind === "proposal") {
			job.spec ??= decode(proposal.spec);
			job.submitter = proposal.submitter;
		}
		if (kind === "reveal" && reveal.generation !== undefined) job.lateJoiners.add(reveal.peer);
		if (kind === "response" && !job.answers.has(response.peer)) {
			job.answers.set(response.peer, response.accept);
			this.#advance(job, atMs);
		}
	}

	#readSum(job: JobTraffic, { round: number, message }: Decoded, atMs: number): void {
		let round = job.rounds.get(number);
		if (round === undefined) {
			round = { beganAtMs: atMs, vectors: new Map(), opened: new Set() };
			job.rounds.set(number, round);
			this.#advance(job, atMs);
		}
		noteStatements(job, `round ${number + 1}`, (message.decision ?? message).message);
		if (message.kind !== "session" && message.kind !== "fast") return;

		const { iteration = 0 } = message;
		const inner = decode(message.body);
		if (message.kind === "session" && UNMASKING.includes(inner.kind)) round.opened.add(iteration);
		for (const { author, inputHash, seedCommitment } of listSignedInputs(inner)) {
			const [hash, site] = [toHex(inputHash ?? seedCommitment), this.findOwner(author)];
			if (site === undefined || round.vectors.has(author + hash)) continue;
			round.vectors.set(author + hash, { site, iteration, life: site.exits.length, atMs });
		}
	}

	#advance(job: JobTraffic, atMs: number): void {
		job.advancedAtMs = atMs;
		this.onAdvance();
	}
}

/** Whether a site sends its own vote on a round's sum in this packet. */
export function hasOwnSumVote(site: Site, { kind, channel, from, body }: SentPacket): boolean {
	if (kind !== "message" || from !== site.name || !channel.startsWith("training/")) return false;
	const outer = decode(body);
	if (outer.kind !== "sum") return false;
	const { statements = [] } = (outer.message.decision ?? outer.message).message ?? {};
	return statements.some(({ by, statement }: Decoded) => by === site.peer && statement.kind === "vote");
}

function noteStatements(job: JobTraffic, decision: string, message: Decoded): void {
	for (const { by, statement } of message?.statements ?? [])
		job.statements
			.getOrInsert(`${by} in ${decision}, iteration ${statement.iteration}`, [])
			.push({ kind: statement.kind, ...(statement.value && { value: toHex(statement.value) }) });
}

/** A full session signs each input's hash, and a fast one the sharing of its mask. */
function listSignedInputs({ kind, meta, dealing, evidence, proposal }: Decoded): Decoded[] {
	if (kind === "input") return [decode(dealing?.bundle ?? meta)];
	if (kind !== "propose") return [];
	return evidence?.metas.map(decode) ?? proposal.dealings.map(({ bundle }: Decoded) => decode(bundle));
}
