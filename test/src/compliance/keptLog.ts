/** The log of an organization that has done everything that the catalogs ask for. */
import { nodeConfigSchema } from "#node/config/schema.ts";
import { LAWS } from "#src/audit/declarations/laws.ts";
import {
	decodeEntry,
	type Entry,
	type EntryType,
	encodeEntry,
	type FactsOf,
	type NewEntry,
} from "#src/audit/entry.ts";
import { prepareAttestation } from "#src/compliance/attestations.ts";
import { CONTROLS } from "#src/compliance/catalogs/catalog.ts";

export const HASH = "ab".repeat(32);
const START_MS = Date.parse("2026-03-01T00:00:00Z");

/** So many days after the log began. */
export function day(days: number): string {
	return new Date(START_MS + days * 86_400_000).toISOString();
}

export type Draft = NewEntry & { readonly time?: string };

export function draft<Type extends EntryType>(
	type: Type,
	facts: FactsOf<Type>,
	about: Pick<Draft, "job" | "dataset" | "time"> = {},
): Draft {
	return { type, facts, actor: "olga", ...about } as Draft;
}

/** Through the log's own encoding, so that no test rests on an entry that could not be written. */
export function written(drafts: readonly Draft[]): Entry[] {
	return drafts.map((entry, index) => decodeEntry(encodeEntry({ time: day(0), ...entry, index, salt: "" })));
}

const ROUTE = { name: "duty", destination: "https://alerts.example" };

export function configuration(policy = {}) {
	return { ...nodeConfigSchema.parse({ organization: { name: "A" }, policy }), alerts: { routes: [ROUTE] } };
}

export const TOKEN = {
	id: "t1",
	name: "olga",
	role: "privacy_officer",
	createdAt: day(0),
	expiresAt: day(90),
};
const members = ["A", "B", "C"].map((organization) => ({ peer: `peer${organization}`, organization }));
const wards = { dataset: "wards" };
const extent = { columns: ["age", "weight"], recordsAtMost: 1000 };

export const STARTED: readonly Draft[] = [
	draft("log.began", { earlierRecords: 0 }),
	draft("node.started", {
		software: "althing/1",
		peer: "peerA",
		organization: "A",
		configuration: configuration(),
		configurationHash: HASH,
		afterCrash: false,
	}),
	draft("observed.storage", { argon2id: { memoryKiB: 65_536, passes: 3 }, openToOthers: [], inClear: [] }),
	draft("observed.cryptography", { failed: [] }),
];

export function job(id: string, dataset = "wards", time = day(0)): Draft[] {
	const about = { job: id, dataset, time };
	const mechanism = "distributed_gaussian";
	return [
		draft(
			"job.proposed",
			{
				name: id,
				technique: "federated_learning",
				specificationHash: HASH,
				submitter: members[1]!,
				federationId: "f1",
				rounds: 1,
				privacy: { mechanism, epsilon: 1, delta: 1e-6 },
				protocol: "training",
				secureAggregation: true,
			},
			about,
		),
		draft("job.accepted", { specificationHash: HASH, by: "person" }, about),
		draft("job.started", { participants: members }, about),
		draft("data.used", { use: "job", ...extent }, about),
		draft(
			"budget.charged",
			{
				chargeId: id,
				round: 0,
				attempt: 0,
				partition: "train",
				mechanism,
				event: { kind: "gaussian", noiseMultiplier: 5 },
				extraDelta: 0,
				epsilonAfter: 1,
				epsilonLimit: 10,
			},
			about,
		),
		draft("messages.sent", { peer: "peerB", messages: 1, bytesAtMost: 10, digest: HASH }, about),
		draft(
			"release.made",
			{ kind: "round", contributors: 3, contributed: true, mechanism, chargeIds: [id] },
			about,
		),
		draft("job.ended", { state: "completed" }, about),
		draft("model.exported", { model: id, format: "onnx", file: "m", sha256: HASH, sizeBytes: 1 }, about),
	];
}

const statement = {
	purpose: "research",
	legalBasis: "public_task",
	subjects: ["patients"],
	categories: ["health"],
	specialCategories: ["health"],
	specialCondition: "research",
	retainUntil: "2026-12-31",
	transfers: "none",
	hipaaPermission: "de_identified",
} satisfies FactsOf<"processing.stated">;

const RIGHTS = {
	gdpr: ["access", "correction", "erasure"],
	hipaa: ["access", "correction"],
	ccpa: ["access", "correction", "erasure", "opt_out"],
} as const;

export const KEPT: readonly Draft[] = [
	...STARTED,
	draft("compliance.profile", { name: "A", country: "DE", roles: ["controller"], contact: "office" }),
	draft("token.created", { tokenId: TOKEN.id, name: TOKEN.name, role: TOKEN.role }),
	draft("observed.tokens", { live: [TOKEN] }),
	draft("charter.changed", {
		federationId: "f1",
		federation: "clinics",
		version: 1,
		charterHash: HASH,
		members,
		rules: { minimumCohort: 3 },
	}),
	draft("key.changed", { change: "made" }),
	draft("observed.connections", { encryption: ["/noise"] }),
	draft("observed.clock", { offsetMinutes: 0 }),
	...["peerB", "peerC"].map((peer) =>
		draft("compliance.agreement", {
			peer,
			country: "NO",
			validFrom: day(-9),
			expiresAt: day(9),
			documentSha256: HASH,
		}),
	),
	draft("budget.changed", { change: "place", details: { account: "wards", parent: "surgery" } }),
	draft("budget.changed", { change: "open", details: { account: "surgery", parent: "clinic" } }),
	...["wards", "old"].flatMap((dataset) => [
		draft("data.added", { ...extent, account: dataset, safeHarbor: true }, { dataset }),
		draft("observed.dataset", { unchanged: true, datesAndHighAges: [] }, { dataset }),
		draft("processing.stated", statement, { dataset }),
	]),
	draft("erasure.ordered", {}, { dataset: "old" }),
	draft("data.removed", {}, { dataset: "old" }),
	...job("j1"),
	...(["sums", "model"] as const).map((attacker) =>
		draft(
			"observed.attack",
			{ attacker, canaries: 2000, significance: 0.01, claimedEpsilon: 1, violated: false },
			wards,
		),
	),
	...LAWS.flatMap((law) =>
		RIGHTS[law].map((right) =>
			draft("request.received", {
				reference: `${law}-${right}`,
				law,
				right,
				receivedOn: "2026-03-01",
				dueOn: "2026-03-31",
			}),
		),
	),
	draft("observed.ledger", { differences: 0, overdrawn: 0, logSize: 40 }),
	draft("log.checkpoint", { size: 40, root: HASH, note: "", witnesses: ["peerB"], required: 1 }),
	draft("alert.tested", { route: ROUTE.name, destination: ROUTE.destination }),
	draft("backup.made", { takenAt: day(0), sizeBytes: 1 }),
	draft("report.made", { laws: [...LAWS], format: "html", logSize: 1, sha256: HASH }),
	...CONTROLS.flatMap(({ attestations }) => attestations).map(({ id, roles }) =>
		draft(
			"attestation.filed",
			prepareAttestation({ attestation: id, role: roles[0]!, documentSha256: HASH }, START_MS),
		),
	),
];

/** With other facts in every entry of a type. */
export function changed<Type extends EntryType>(
	type: Type,
	facts: Partial<FactsOf<Type>>,
	drafts = KEPT,
): Draft[] {
	return drafts.map((entry) =>
		entry.type === type ? ({ ...entry, facts: { ...entry.facts, ...facts } } as Draft) : entry,
	);
}

export function without(type: EntryType): Draft[] {
	return KEPT.filter((entry) => entry.type !== type);
}

export function daysLater(days: number, drafts = KEPT): Draft[] {
	return [...drafts, draft("compliance.due", {}, { time: day(days) })];
}
