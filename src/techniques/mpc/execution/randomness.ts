/**
 * The sources of shared randomness. Small groups use pseudorandom secret sharing, which needs no messages
 * after key setup. Larger groups deal random shares, which cannot provide bounded integers. With two parties,
 * each uses a private key.
 */

import { equalBytes } from "#crypto/encoding/cbor.ts";
import { hasCode } from "#crypto/error.ts";
import { DealtSharing } from "#crypto/mpc/fields/dealtSharing.ts";
import type { Field } from "#crypto/mpc/fields/field.ts";
import {
	hiddenBits,
	type KnownElements,
	PseudorandomSharing,
} from "#crypto/mpc/fields/pseudorandomSharing.ts";
import { agreeOnKeys, contributionTo, type Parties, type SetKeys } from "#crypto/mpc/fields/setKeys.ts";
import type { ProductRing } from "#crypto/mpc/products/encryptedProducts.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { Circuit, Register } from "../circuit.ts";
import { demandOf, expandsKeys } from "./demand.ts";
import { cutLike, joined } from "./elements.ts";
import { allInputs, bitsToHide, type CircuitInput, clientsOf, InputEncoding } from "./inputs.ts";
import { cheating, decodedFrom, type Exchange, Openings, openedFrom } from "./openings.ts";
import { PairPreparation } from "./pairs/pairPreparation.ts";
import { OpenedPreparation, type Preparation } from "./preparation.ts";
import type { Schedule } from "./schedule.ts";

/** The number of turns that key agreement or dealing takes. */
const CLIENTS_TURN = { expanded: 2, dealt: 4 };

/** Returns the turn in which input clients receive their masks. They answer in the next one. */
export function clientsTurnOf(circuit: Circuit): number {
	return CLIENTS_TURN[expandsKeys(circuit) ? "expanded" : "dealt"];
}

export interface Randomness {
	readonly sharing: Pick<PseudorandomSharing, "random" | "summands">;
	/** Bounded random integers and truncation masks; undefined if randomness is dealt. */
	readonly integers: Pick<PseudorandomSharing, "integers" | "truncation"> | undefined;
	readonly openings: Openings;
	readonly preparation: Preparation;
	/** Returns the wire encoding of an input minus its masks. */
	encodingOf(input: CircuitInput): InputEncoding;
	/** Returns this party's shares of an input's mask, which the input's owner knows. */
	maskShares(register: Register): BigUint64Array;
	/** Returns the mask of one of this party's own inputs. */
	maskValues(register: Register): BigUint64Array;
	/** The masked inputs of the input clients, in index order. */
	readonly clients: readonly Uint8Array[];
}

/**
 * @param context 32 fresh bytes
 * @param ring for two parties, if they need one
 * @throws AlthingError `mpc.*`
 */
export function* agreeOnRandomness(
	field: Field,
	own: Parties,
	context: Uint8Array,
	circuit: Circuit,
	schedule: Schedule,
	ring?: ProductRing,
): Exchange<Randomness> {
	if (own.parties === 2) return betweenTwo(field, own, context, circuit, ring);
	return expandsKeys(circuit, schedule)
		? yield* expanded(field, own, context, circuit)
		: yield* dealt(field, own, context, circuit, schedule);
}

function* expanded(field: Field, own: Parties, context: Uint8Array, circuit: Circuit): Exchange<Randomness> {
	const seed = randomBytes(32);
	const contributions = yield toOthers(own, (place) => contributionTo(place, own, seed));
	const { keys, checks } = keysFrom(own, seed, contributions, context);
	const received = yield checks;
	if (received.some((check, place) => place !== own.party && !equalBytes(check, checks[place] as Uint8Array)))
		throw cheating("different_keys", "distributed inconsistent keys before any data was shared", []);
	const sharing = new PseudorandomSharing(field, own, keys, context);
	const ofClients = new Map<Register, BigUint64Array>();
	const clients = yield* hearClients(field, own, circuit, ({ register, sharedLength }) => {
		const shares = sharing.random(sharedLength);
		ofClients.set(register, shares);
		return shares;
	});
	const masks = masksFrom(sharing, field, own, circuit);
	const openings = new Openings(field, own, sharing, context);
	return {
		sharing,
		integers: sharing,
		openings,
		preparation: new OpenedPreparation(field, openings, sharing),
		clients,
		encodingOf: (input) => hiddenEncoding(field, own, input),
		maskShares: (register) => ofClients.get(register) ?? (masks.get(register)?.shares as BigUint64Array),
		maskValues: (register) => masks.get(register)?.elements as BigUint64Array,
	};
}

/** An error that blames no party counts as this party's own failure, and rounds would continue without it. */
function keysFrom(...agreement: Parameters<typeof agreeOnKeys>): SetKeys {
	try {
		return agreeOnKeys(...agreement);
	} catch (error) {
		if (!hasCode(error, "sharing.bad_contribution")) throw error;
		const place = error.facts.party as number;
		throw cheating("malformed", "sent a key contribution of the wrong length", [place]);
	}
}

/** With two parties, no key is shared, so there is no key agreement. */
function betweenTwo(
	field: Field,
	own: Parties,
	context: Uint8Array,
	circuit: Circuit,
	ring: ProductRing | undefined,
): Randomness {
	const sharing = new PseudorandomSharing(field, own, [randomBytes(32)], context);
	const masks = masksFrom(sharing, field, own, circuit);
	return {
		sharing,
		integers: sharing,
		openings: new Openings(field, own, sharing, context),
		preparation: new PairPreparation(field, own.party, context, circuit, ring),
		clients: [],
		encodingOf: (input) => hiddenEncoding(field, own, input),
		maskShares: (register) => masks.get(register)?.shares as BigUint64Array,
		maskValues: (register) => masks.get(register)?.elements as BigUint64Array,
	};
}

/** Returns the mask of each computing party's input: bounded integers if the field has room for them. */
function masksFrom(
	sharing: PseudorandomSharing,
	field: Field,
	{ parties }: Parties,
	circuit: Circuit,
): ReadonlyMap<Register, KnownElements> {
	const masksOf = (input: CircuitInput) =>
		hasRoom(field)
			? sharing.integersKnownTo(input.party, input.sharedLength, bitsToHide(input))
			: sharing.knownTo(input.party, input.sharedLength);
	const inputs = allInputs(circuit).filter(({ party }) => party < parties);
	return new Map(inputs.map((input) => [input.register, masksOf(input)]));
}

/** Organizations outside the committee get whole field elements as masks. */
function hiddenEncoding(field: Field, own: Parties, input: CircuitInput): InputEncoding {
	const hasShortMasks = hasRoom(field) && input.party < own.parties;
	return new InputEncoding(field, hasShortMasks ? hiddenBits(own, bitsToHide(input)) : undefined);
}

function hasRoom({ name }: Field): boolean {
	return name === "p127";
}

/**
 * Sends input clients their masks in turn {@link clientsTurnOf}, and receives their masked inputs in the
 * next. Entries for clients follow those of the parties, and an empty entry means that the client's message
 * is awaited.
 */
function* hearClients(
	field: Field,
	{ parties }: Parties,
	circuit: Circuit,
	draw: (input: CircuitInput) => BigUint64Array,
): Exchange<readonly Uint8Array[]> {
	const clients = Array.from({ length: clientsOf(circuit) }, (_, i) => parties + i);
	if (clients.length === 0) return [];
	const silence = new Array<Uint8Array>(parties).fill(new Uint8Array());
	const inputs = allInputs(circuit);
	const told = clients.map((place) =>
		field.encode(joined(inputs.filter(({ party }) => party === place).map(draw))),
	);
	yield [...silence, ...told];
	return (yield [...silence, ...clients.map(() => new Uint8Array())]).slice(parties);
}

function* dealt(
	field: Field,
	own: Parties,
	context: Uint8Array,
	circuit: Circuit,
	schedule: Schedule,
): Exchange<Randomness> {
	const inputs = allInputs(circuit);
	const drafts = toOthers(own, () => randomBytes(32));
	const keys = yield drafts;
	const keyWith = (other: number) => {
		const [first, second] = own.party < other ? [drafts, keys] : [keys, drafts];
		return hashFields("althing/mpc-pair/1", first[other] as Uint8Array, second[other] as Uint8Array);
	};
	const sharing = new DealtSharing(field, own, keyWith, context);
	const length = demandOf(circuit, schedule);
	const shares = sharing.deal(length);
	const received = yield shares.map((vector) => field.encode(vector));
	sharing.accept(
		received.map((bytes, place) => decodedFrom(field, bytes, sharing.dealtLength(length), place)),
	);
	const openings = new Openings(field, own, sharing, context);
	yield* openings.open(sharing.checks(yield* openings.agree()));

	const masks = new Map(
		inputs.map(({ register, sharedLength }) => [register, sharing.random(sharedLength)] as const),
	);
	const clients = yield* hearClients(
		field,
		own,
		circuit,
		({ register }) => masks.get(register) as BigUint64Array,
	);
	const ofOwner = (place: number) =>
		inputs.flatMap(({ register, party }) => (party === place ? [masks.get(register) as BigUint64Array] : []));
	const told = yield Array.from({ length: own.parties }, (_, place) => field.encode(joined(ofOwner(place))));
	const ownMasks = ofOwner(own.party);
	const expected = ownMasks.reduce((sum, mask) => sum + field.lengthOf(mask), 0);
	const values =
		expected === 0
			? []
			: cutLike(
					openedFrom(
						field,
						told.map((bytes, place) => decodedFrom(field, bytes, expected, place)),
						own.threshold,
					),
					ownMasks,
				);
	const ownInputs = inputs.filter(({ party }) => party === own.party).map(({ register }) => register);
	return {
		sharing,
		integers: undefined,
		openings,
		preparation: new OpenedPreparation(field, openings, sharing),
		clients,
		encodingOf: () => new InputEncoding(field),
		maskShares: (register) => masks.get(register) as BigUint64Array,
		maskValues: (register) => values[ownInputs.indexOf(register)] as BigUint64Array,
	};
}

/** Returns one message per party index, with an empty one for this party. */
function toOthers({ parties, party }: Parties, message: (place: number) => Uint8Array): Uint8Array[] {
	return Array.from({ length: parties }, (_, place) => (place === party ? new Uint8Array() : message(place)));
}
