/**
 * FOR TESTNETS ONLY: when preloaded with `node --import`, turns a daemon into a Byzantine participant that
 * poisons its update. Nothing in node/ refers to this module and no configuration enables it. The testnet and
 * tests load it with the attack's name in the URL's query.
 *
 * A node cannot see other updates before it sends its own. Attacks that need the honest updates therefore use
 * the attackers' own, which they share through collusion.ts.
 */
import { randomBytes } from "../../crypto/primitives/random.ts";
import { float32FromBytes, float32ToBytes } from "../../src/learning/littleEndian.ts";
import { fromRing, toRing } from "../../src/privacy/fixedPoint.ts";
import { type Contribution, LocalTrainer } from "../../src/techniques/training/local/contribution.ts";
import { norm, type Vectors } from "../../src/techniques/training/robustness/vectors.ts";
import { pooledUpdates } from "./collusion.ts";
import { attackOf, isNodeAttack, nodeAttacks, type Ring } from "./nodeAttacks.ts";
import { type AttackName, vectorAttacks } from "./vectorAttacks.ts";

const { searchParams } = new URL(import.meta.url);
const name = searchParams.get("attack") ?? "";
if (!isNodeAttack(name)) {
	throw new Error(`"${name}" is not a known attack. Use one of ${Object.keys(nodeAttacks).join(", ")}`);
}
const { vector: attack } = attackOf(name);
const ring = JSON.parse(searchParams.get("ring") ?? "null") as Ring | null;
process.stderr.write(`THIS NODE ATTACKS ITS FEDERATION (${name}): it is part of a testnet.\n`);

const memory = {};
/** The previous round's starting model. A free rider submits the model's change since then as its update. */
let earlier: Float32Array | undefined;

const honestly = LocalTrainer.prototype.contribute;
LocalTrainer.prototype.contribute = async function attacking(...args): Promise<Contribution> {
	const contribution = await honestly.apply(this, args);
	if (attack === undefined) return contribution;
	if (attack === "noise") return noise(contribution);
	const [round, { parameters }] = args;
	const moved = earlier?.map((value, i) => value - parameters[i]!);
	earlier = parameters.slice();
	return poisoned(contribution, attack, { round, moved });
};

interface Circumstances {
	readonly round: number;
	readonly moved: Float32Array | undefined;
}

function noise(contribution: Contribution): Contribution {
	const { vector, publicPart } = contribution;
	if (publicPart === undefined) {
		const shift = 32 - modulusBitsOf(vector);
		return { ...contribution, vector: randomWords(vector.length).map((word) => word >>> shift) };
	}
	const own = float32FromBytes(publicPart);
	const largest = 100 * norm(Float64Array.from(own));
	const values = Float32Array.from(randomWords(own.length), (word) => largest * (word / 2 ** 31 - 1));
	return { ...contribution, publicPart: float32ToBytes(values) };
}

async function poisoned(
	contribution: Contribution,
	attack: AttackName,
	circumstances: Circumstances,
): Promise<Contribution> {
	const { vector, publicPart } = contribution;
	if (publicPart !== undefined) {
		const values = await changed(float32FromBytes(publicPart), attack, circumstances);
		return { ...contribution, publicPart: float32ToBytes(values) };
	}
	// The evaluation metrics and weights follow the update, in the last 64 coordinates at most. Leave those
	// intact.
	const update = vector.subarray(0, Math.max(0, vector.length - 64));
	const bits = modulusBitsOf(update);
	const integers = await changed(fromRing(update, bits), attack, circumstances);
	update.set(toRing(Int32Array.from(integers, clamped), bits));
	return contribution;
}

async function changed(
	honest: ArrayLike<number>,
	attack: AttackName,
	{ round, moved }: Circumstances,
): Promise<Float32Array> {
	const own = Float64Array.from(honest);
	const { attackers, participants } = ring ?? { attackers: 1, participants: 1 };
	const pooled: Vectors =
		ring === null || attackers === 1 ? [own] : await pooledUpdates(ring, round, Float32Array.from(own));
	const [sent] = vectorAttacks[attack]({
		honest: pooled,
		own: [own],
		poisoned: attack === "sybil" ? pooled : [own],
		attackers: 1,
		// The attackers share the boost, so that together they replace the model once.
		participants: participants / attackers,
		memory,
		random: () => randomWords(1)[0]! / 2 ** 32,
		previous: asLongAs(own, moved),
	});
	return Float32Array.from(sent!);
}

/** Rescales the model's last change to the norm of an honest update. Returns zeros in the first round. */
function asLongAs(own: Float64Array, moved: Float32Array | undefined): Float64Array {
	const direction = Float64Array.from(own, (_, i) => moved?.[i] ?? 0);
	const length = norm(direction);
	return length === 0 ? direction : direction.map((value) => (value * norm(own)) / length);
}

/** Infers the ring's size from an update, whose negative values wrap around to the top of the ring. */
function modulusBitsOf(update: Uint32Array): number {
	return 32 - Math.clz32(update.reduce((most, value) => Math.max(most, value), 1));
}

function clamped(value: number): number {
	return Math.min(2 ** 31 - 1, Math.max(-(2 ** 31), Math.round(value)));
}

function randomWords(count: number): Uint32Array {
	return new Uint32Array(randomBytes(4 * count).buffer);
}
