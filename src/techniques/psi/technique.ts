/**
 * Private set intersection (PSI) as a technique: organizations learn which keys they have in common.
 * psi/disclosure.ts states what else each protocol reveals.
 */

import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { isEmbedded } from "../../data/features/embeddedColumns.ts";
import { columnsOf } from "../../data/features/featureColumns.ts";
import { keyColumnsOf } from "../../data/features/keyColumns.ts";
import { keysARecord } from "../../data/keys/keyForms.ts";
import type { RoundCharge } from "../../jobs/charges.ts";
import { howToAmend } from "../../jobs/charterRule.ts";
import type { JobPlan } from "../../jobs/jobPlan.ts";
import { keyedGuarantee, listedRecords } from "../../jobs/keyedPersons.ts";
import { choicesIn, requireValidChoices } from "../../jobs/keys/columnChoices.ts";
import type { OwnRecords, Unfit } from "../../jobs/ownRecords.ts";
import { hashedParticipation, type Participation } from "../../jobs/participation.ts";
import type { Technique } from "../../jobs/technique.ts";
import { type JobTraits, PLAIN_ROUNDS } from "../../jobs/traits.ts";
import { selfComposed } from "../../privacy/accounting/events.ts";
import { PARTITIONS } from "../../privacy/budget/records.ts";
import { uninterrupted } from "../../uninterrupted.ts";
import { namedColumns } from "../queries/namedColumns.ts";
import { type CountNoise, eventOf, type PsiPlan, planCountNoise } from "./countNoise.ts";
import { keysQueried, psiDisclosure } from "./disclosure.ts";
import { comparisonBytes } from "./keyRecords.ts";
import { canBeEnough, ENOUGH, MAX_COMPARED } from "./organizations.ts";
import { presentPsi } from "./presentation.ts";
import {
	isRecipient,
	maximumKeysQueried,
	type PsiJob,
	psiJobHash,
	psiJobSchema,
	refuseRemovedProtocol,
	stepsOf,
	withDerivedPasses,
} from "./specification.ts";

export const setIntersection: Technique<PsiJob, PsiJob, PsiPlan> = {
	name: "psi",
	title: "Private set intersection",
	alwaysComparesKeys: true,
	schema: psiJobSchema as never,
	validated: (spec) => {
		requireValidChoices(spec.data);
		return spec;
	},
	refuseRemovedOptions: refuseRemovedProtocol,
	resolved: withDerivedPasses,
	hash: psiJobHash,
	disclosure: psiDisclosure,
	present: presentPsi,
	traits,
	plan: (spec, { corruption }) => {
		const { privacy, protocol, results } = spec;
		if (corruption > 0 && !AGAINST_CHEATS.has(protocol))
			throw tooManyCorrupt(corruption, protocol, results.kind);
		return privacy.mechanism === "none" ? null : planCountNoise(privacy, stepsOf(spec));
	},
	jobPlan,
	protocols: {
		names: ["x25519", "ristretto255", "shares_of_zero"],
		aliases: new Map([["multi_party", "shares_of_zero"]]),
		whenAbsent: "x25519",
		inadvisable: ({ protocol, data }, { participants }) =>
			protocol === "shares_of_zero" && (data.from?.length ?? participants) === 2
				? "It is meant for more than two organizations. The two-party protocols can resume after a crash or detect cheating."
				: undefined,
		effort: async (spec, { participants }, records) =>
			(await uninterrupted(() => import("./effort.ts"))).psiEffort(
				spec,
				spec.data.from?.length ?? participants,
				records,
			),
	},
	unfit,
	workerTasks: async () => (await import("./workerTasks.ts")).psiWorkerTasks,
};

function traits(spec: PsiJob): JobTraits {
	const { data, privacy, protocol, results } = spec;
	return {
		...PLAIN_ROUNDS,
		rounds: 1,
		run: protocol === "shares_of_zero" ? "psi_of_many" : "psi",
		sums: "none",
		hidesInputs: true,
		isQuery: true,
		contributors: (participants) => data.from?.length ?? participants,
		bringsRecords: (peer) => data.from?.includes(peer) ?? true,
		requireSafe: (participants) => {
			refuseRemovedProtocol(spec);
			const most = protocol === "shares_of_zero" ? MAX_COMPARED : 2;
			if (data.from !== undefined) return;
			if (results.atLeast !== undefined && !canBeEnough(results.atLeast, participants))
				throw new AlthingError("job.invalid", `results.atLeast must be ${ENOUGH}.`);
			if (participants <= most) return;
			throw new AlthingError(
				"job.invalid",
				`Protocol ${protocol} compares at most ${most} organizations, but ${participants} take part. List the ones to compare in data.from${most === 2 ? ", or use protocol multi_party" : ""}.`,
			);
		},
		promise: privacy.mechanism === "none" ? undefined : keyedGuarantee(privacy),
		choices: choicesIn(data, "statistics"),
		comparesKeys: true,
		keyForms: spec.keys,
		waitsForUsableKeys: privacy.mechanism === "none",
		...(privacy.mechanism === "none" ? { keysQueried: (peer) => keysQueried(spec, peer) } : {}),
		columns: () => namedColumns(results),
		recorded: { privacy, mechanism: privacy.mechanism, model: { protocol } },
	};
}

/**
 * The protocols that are allowed when the charter assumes corrupt members. disclosure.ts lists what a cheater
 * still gains.
 */
const AGAINST_CHEATS: ReadonlySet<PsiJob["protocol"]> = new Set(["ristretto255", "shares_of_zero"]);

function tooManyCorrupt(
	corruption: number,
	protocol: PsiJob["protocol"],
	results: PsiJob["results"]["kind"],
): AlthingError {
	const advice =
		results === "records"
			? "Use protocol ristretto255, which detects cheating."
			: "Counts and sums have no proofs. Use results.kind records with protocol ristretto255.";
	return new AlthingError(
		"job.too_many_corrupt",
		`The charter assumes up to ${corruption} corrupt members, but protocol ${protocol} is secure against semi-honest parties only. ${advice} ${howToAmend("assumedCorruptFraction")}`,
		{ corruption, threshold: 0 },
	);
}

/** The fixed memory of the record reader and the external sort. */
const MEMORY_BYTES = 200 * 2 ** 20;

/** The memory per record and other party with `atLeast`: OPRF values and a share in a table. */
const PART_BYTES = 60;

/** The memory per person in lists/keyBlocks.ts: a map entry, a key, a position and a value. */
const PERSON_BYTES = 150;

/** Every result depends on both organizations' records, and each recipient's has noise of its own. */
function costsOf(spec: PsiJob, { sigma, extraDelta }: CountNoise): RoundCharge[] {
	const stated = eventOf(sigma, stepsOf(spec));
	const results = new Set(spec.results.to).size === 1 ? 1 : 2;
	const cost = results === 1 ? { event: stated } : { event: selfComposed(stated, results), stated };
	return PARTITIONS.map((partition) => ({ partition, ...cost, extraDelta: results * extraDelta }));
}

function jobPlan(spec: PsiJob, who: Participation, noise: PsiPlan): JobPlan {
	const total = noise === null ? [] : costsOf(spec, noise);
	return {
		rounds: 1,
		hash: hashFields(
			"althing/psi-plan/1",
			psiJobHash(spec),
			encodeCanonical({
				...hashedParticipation(who),
				noise: noise === null ? [] : [noise.sigma, noise.reach],
			}),
		),
		planned: noise,
		// A revealed draw of noise is charged, even if a crash makes another draw necessary.
		charges: () => total.map((cost) => ({ ...cost, standing: true })),
		total,
		// A participant without records only observes.
		footprintBytes: ({ rows, listedRecords: records = rows, listsPersons }) => {
			if (records === 0) return 0;
			const { protocol, data, results } = spec;
			const parts = results.atLeast === undefined ? 0 : who.participants;
			const tables =
				protocol === "shares_of_zero"
					? comparisonBytes(records, data.maximumRecords) + parts * records * PART_BYTES
					: 0;
			// A streamed dataset has no rows in memory, and admission adds the memory of its reader.
			return (rows === 0 ? 0 : MEMORY_BYTES) + (listsPersons ? records * PERSON_BYTES : 0) + tables;
		},
		messageBytes: 0,
		passes: { kind: "keys" },
		mechanism: () => ({ ...noise, privacyUnit: traits(spec).promise?.person ? "person" : "record" }),
	};
}

/** Categories are stored as numbers too. Their sum means nothing, unless the categories are 0, 1, 2 and so on. */
function canBeSummed({ features, derivation }: OwnRecords["description"], summed: string): boolean {
	const column = columnsOf(features).find(({ name }) => name === summed);
	// A registered schema may match by position, and then only the file has the names.
	if (column === undefined) return derivation === undefined;
	if (isEmbedded(column) || column.kind === "timestamp") return false;
	return (
		column.kind !== "category" || (!column.codes && column.values.every((value, code) => value === `${code}`))
	);
}

function unfit(spec: PsiJob, own: OwnRecords): Unfit | undefined {
	const { data, keys, results } = spec;
	const { description, peer } = own;
	if (description.key === undefined)
		return { code: "psi.no_key", reason: `dataset ${data.set} is registered here without a key column` };
	const columns = keyColumnsOf(description).length;
	const fits = columns === 1 ? keys.separator !== undefined : columns === keys.fields.length;
	if (keys.fields.length > 1 && !fits)
		return {
			code: "psi.key_fields",
			reason: `the job's keys have ${keys.fields.length} fields: dataset ${data.set} needs as many key columns here, or one key column and keys.separator`,
		};
	const summed = results.value?.of === peer ? results.value?.column : undefined;
	if (summed !== undefined && !canBeSummed(description, summed))
		return {
			code: "psi.no_column",
			reason: `dataset ${data.set} has no numeric column "${summed}" here to add up`,
		};
	const records = listedRecords(own);
	if (records > data.maximumRecords)
		return {
			code: "psi.too_many_records",
			reason: `dataset ${data.set} may have more records here than the job's ${data.maximumRecords} (data.maximumRecords)`,
		};
	const listed = records * keysARecord(keys);
	if (peer !== undefined && isRecipient(spec, peer) && listed > maximumKeysQueried(spec))
		return {
			code: "psi.too_many_keys",
			reason: `the padded list of dataset ${data.set} has ${listed} keys here, more than the job's ${maximumKeysQueried(spec)} (data.maximumKeysQueried)`,
		};
	return undefined;
}
