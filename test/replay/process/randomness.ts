/**
 * Seeded randomness and a stopped calendar, so that two runs draw the same keys, nonces, beacons and noise. Each node
 * has one stream for each line of source that draws, which makes the draws independent of scheduling.
 */
import crypto from "node:crypto";
import { nodeContext, rehearsalContext } from "./nodeContext.ts";

const START_MS = Date.parse("2027-01-15T12:00:00Z");
/** Frames that only pass a request for randomness on. */
const PASSING = /primitives\/random\.ts|randomWords\.ts|process\/randomness\.ts|node:/;

const draws = new Map<string, number>();
let seed = "";
let nowMs = START_MS;

/** Restarts every stream, and the calendar. */
export function reseed(name: string): void {
	seed = name;
	draws.clear();
	nowMs = START_MS;
}

export function advanceCalendar(byMs: number): void {
	nowMs += byMs;
}

function fill<Target extends NodeJS.ArrayBufferView>(target: Target, offset = 0, size?: number): Target {
	const frames = (new Error().stack ?? "").split("\n").slice(1);
	const caller = frames.find((frame) => !PASSING.test(frame))?.replace(/\?thread=\d+/, "");
	// However a table is registered, its split key is the one that its neighbours were chosen for.
	const isSplitKey = caller?.includes("/node/data/") === true && target.byteLength === 32;
	// How often a node rehearses depends on time, so rehearsals have their own streams.
	const drawer = `${nodeContext.getStore()}${rehearsalContext.getStore() ? "/rehearsal" : ""}`;
	const stream = `${seed}/${drawer}/${isSplitKey ? "split key" : caller}`;
	const draw = isSplitKey ? 0 : (draws.get(stream) ?? 0);
	draws.set(stream, draw + 1);
	const bytes = new Uint8Array(target.buffer, target.byteOffset + offset, size ?? target.byteLength - offset);
	const key = crypto.hash("sha256", `${stream}/${draw}`, "buffer");
	bytes.set(crypto.createCipheriv("aes-256-ctr", key, Buffer.alloc(16)).update(bytes.fill(0)));
	return target;
}

/** Replaces the generator and the calendar of this process. */
export function makeDeterministic(): void {
	Object.assign(crypto, { randomFillSync: fill, randomBytes: (size: number) => fill(Buffer.alloc(size)) });
	globalThis.Date = new Proxy(Date, {
		construct: (real, given) => Reflect.construct(real, given.length === 0 ? [nowMs] : given),
		get: (real, key) => (key === "now" ? () => nowMs : Reflect.get(real, key)),
	});
}
