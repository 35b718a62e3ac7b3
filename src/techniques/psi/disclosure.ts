/**
 * The disclosure statement of a private set intersection (PSI) job, for each kind of result and each
 * protocol.
 */
import { EXACT, NO_MODIFIED_TABLE, NO_RESTART, PUBLIC_SIZE } from "../../jobs/commonDisclosures.ts";
import { ASSUMPTIONS, type Audience, type DisclosedItem, type Disclosure } from "../../jobs/disclosure.ts";
import { type Feature, statusOf } from "../../jobs/featureStatus.ts";
import { NO_MODIFIED_TRANSFER, TRANSFER_STATUS } from "../../jobs/stored/psiTransfer.ts";
import { MAX_COMPARED } from "./organizations.ts";
import { answersOnce } from "./restarts.ts";
import { maximumKeysQueried, type PsiJob } from "./specification.ts";

/** Nothing checks that a recipient blinds all its keys with one secret. */
const ONE_BLIND =
	"no modified node: it can make the other party's result wrong, and as a recipient it learns exactly which keys are common, and each one's value in a sum";
const ONE_BLIND_WITH_NOISE = `${ONE_BLIND}, despite the noise and outside the key quota`;
/** The sum of several keys' points is answered like one key. */
const SEVERAL_KEYS = "test with one counted key whether the other party holds all of a few keys";
/** For each protocol, what a party gains by deviating, beyond the choice of its own keys. */
const MODIFIED_NODE: Readonly<Record<PsiJob["protocol"], string>> = {
	x25519: `no modified node: it can make the other party's result wrong, and ${SEVERAL_KEYS}`,
	oblivious_transfer: NO_MODIFIED_TRANSFER,
	published_set: `no modified node: the list's owner can make the result wrong, and the party that queries can ${SEVERAL_KEYS}`,
	shares_of_zero: NO_MODIFIED_TABLE,
	ristretto255: `no modified node: it can make keys drop out of the other party's result, and ${SEVERAL_KEYS}`,
};
/** Each recipient's result has noise of its own, calibrated for that result alone. */
const ONE_RESULT =
	"nobody sees both organizations' results: together they cost up to twice epsilon and delta, and both are charged";
/** Above this, listing the keys fails with `psi.same_keys`, and the other parties see the failure. */
const FEW_DUPLICATES = "fewer than about two million records that share one key";
const NO_COLLUSION =
	"no collusion with a recipient: colluding parties learn as much as if they all held the recipient's keys";

/**
 * The number of jobs that a node may hold because of their keys. After that it holds all jobs until a person
 * decides on one.
 */
export const MAX_KEY_HOLDS = 3;

/** See node/jobs/admission/keyChecks.ts. */
const UNUSABLE_KEYS: DisclosedItem = {
	id: "unusable_keys",
	what: `whether nearly all of your keys are unreadable by the job's rules, because the job then waits for a person (for at most ${MAX_KEY_HOLDS} jobs between two decisions by a person or restarts)`,
	to: { kind: "members" },
	protection: EXACT,
	assumes: [],
};

export function psiDisclosure(spec: PsiJob): Disclosure {
	const items = [
		...resultItems(spec),
		...passItems(spec),
		...ownKeyItems(spec),
		listLengthItem(spec),
		PUBLIC_SIZE,
	];
	if (spec.protocol === "oblivious_transfer") return { ...TRANSFER_STATUS, items };
	return { ...statusOf([featureOf(spec)]), items };
}

/**
 * Returns the maximum number of keys that the others test against one organization's records in a job without
 * noise.
 * @param peer the organization's peer id
 */
export function keysQueried(spec: PsiJob, peer: string): number {
	const { data, results } = spec;
	if (data.from?.includes(peer) === false) return 0;
	if (data.publishedBy !== undefined && data.publishedBy !== peer) return 0;
	const askers = (results.to ?? data.from)?.filter((other) => other !== peer).length ?? MAX_COMPARED - 1;
	// With `atLeast`, every recipient queries its own list. Otherwise a key must be on every list.
	return maximumKeysQueried(spec) * (results.atLeast === undefined ? Math.min(askers, 1) : askers);
}

function resultItems(spec: PsiJob): DisclosedItem[] {
	const { privacy, results } = spec;
	const to = recipientsOf(spec);
	const keys = `up to ${maximumKeysQueried(spec).toLocaleString("en-US")} keys`;
	const assumes = assumptionsOf(spec);
	if (results.kind === "records") {
		const similar = spec.keys.fields.some(({ kind }) => kind === "similar");
		const holders =
			results.atLeast === undefined
				? "all the compared organizations hold"
				: `at least ${results.atLeast} of the compared organizations hold, and which organizations hold each of them`;
		const likeness = similar ? ", including similar names and how closely they match" : "";
		const what = `which of a recipient's keys (${keys} queried) ${holders}${likeness}`;
		return [{ id: "common_keys", what, to, protection: EXACT, assumes }];
	}
	const [id, what] =
		results.value === undefined
			? ["common_count", "the number of keys that both organizations hold"]
			: [
					"common_sum",
					`the sum of column "${results.value.column}" over the keys that both organizations hold`,
				];
	if (privacy.mechanism === "none")
		return [{ id, what: `${what} (${keys} queried)`, to, protection: EXACT, assumes }];
	const { epsilon, delta, unit = "record" } = privacy;
	const protection = { kind: "differential_privacy", epsilon, delta, unit } as const;
	return [{ id, what, to, protection, assumes }];
}

/** Each match key is compared separately, so a recipient learns more than which records are linked. */
function passItems(spec: PsiJob): DisclosedItem[] {
	const { passes } = spec.keys;
	if (!Array.isArray(passes)) return [];
	const item = { to: recipientsOf(spec), protection: EXACT, assumes: assumptionsOf(spec) };
	return [
		{
			id: "agreeing_passes",
			what: `for each of a recipient's records, in which of the ${passes.length} passes (keys.passes) exactly one person at the other organization agrees with it, and so which fields differ, are missing or are shared with another person there`,
			...item,
		},
		{
			id: "false_matches",
			what: "the fields of a pass for a person whom the recipient does not hold, if they agree by chance or by guessing; guessing one pass is easier than guessing a whole record",
			...item,
		},
	];
}

/** The counts stay at the recipient's node, but its data scientists see them too. A job with noise reveals neither item. */
function ownKeyItems(spec: PsiJob): DisclosedItem[] {
	if (spec.privacy.mechanism !== "none") return [];
	const counted = spec.results.kind === "records" ? "match, and how many have" : "have";
	const unusable = spec.keys.passes === undefined ? "an unreadable key" : "an unreadable or ambiguous key";
	const what = `how many of a recipient's own records ${counted} ${unusable}`;
	const to = { kind: "role", role: "the users of that recipient's node" } as const;
	return [{ id: "own_key_counts", what, to, protection: EXACT, assumes: [] }, UNUSABLE_KEYS];
}

function listLengthItem({ data, privacy }: PsiJob): DisclosedItem {
	return {
		id: "list_length",
		what: "the length of each organization's padded list of keys",
		to: data.from === undefined ? { kind: "participants" } : { kind: "peers", peers: data.from },
		protection: { kind: "public_size" },
		assumes: privacy.mechanism === "none" ? [FEW_DUPLICATES] : [],
	};
}

function recipientsOf({ data, results }: PsiJob): Audience {
	const peers = (results.to ?? data.from)?.filter((peer) => peer !== data.publishedBy);
	if (peers !== undefined) return { kind: "peers", peers };
	if (data.publishedBy === undefined) return { kind: "participants" };
	return { kind: "role", role: "the organization that queries the published list" };
}

function assumptionsOf(spec: PsiJob): string[] {
	const { data, privacy, protocol, results } = spec;
	if (privacy.mechanism !== "none")
		return [ASSUMPTIONS.semiHonest, ONE_BLIND_WITH_NOISE, ...(results.to?.length === 1 ? [] : [ONE_RESULT])];
	return [
		...(protocol === "ristretto255" ? [] : [ASSUMPTIONS.semiHonest]),
		modifiedNode(spec),
		ASSUMPTIONS.realInputs,
		...(protocol === "shares_of_zero" ? [NO_COLLUSION] : []),
		...(results.kind !== "records" || answersOnce({ protocol, data }) ? [] : [NO_RESTART]),
	];
}

function modifiedNode({ protocol, results }: PsiJob): string {
	if (results.kind === "records") return MODIFIED_NODE[protocol];
	// The quota counts a key's steps as one, and nothing checks that they belong to one key.
	const steps = results.value?.steps ?? 1;
	return steps === 1 ? ONE_BLIND : `${ONE_BLIND}, for ${steps} times as many keys as the key quota counts`;
}

function featureOf({ privacy, protocol, results }: PsiJob): Feature {
	if (protocol === "shares_of_zero") return "psiOfMany";
	if (results.kind === "sum" || privacy.mechanism !== "none") return "psiExtraKeys";
	if (results.kind === "count") return "psiCounts";
	return protocol === "ristretto255" ? "psiProofs" : "psiLists";
}
