/**
 * Gives memory back to the system while the node has nothing to do. V8 keeps the room that a start or a job took, some
 * 60 MB, for as long as too little is allocated to cause a full collection.
 */
import { getHeapStatistics } from "node:v8";
import type { Component } from "./lifecycle.ts";

const LOOK_MS = 15_000;
/** Of one core, between two looks: above it the node is at work. */
const IDLE_CPU_SHARE = 0.03;
/** Less is not worth the collection, which holds the event loop for about 0.2 s. */
const MIN_GROWTH_BYTES = 12 * 2 ** 20;

export interface Heap {
	sizeBytes(): number;
	/** Collects all garbage and shrinks. */
	shrink(): void;
}

const ownHeap: Heap = {
	sizeBytes() {
		const { total_physical_size, external_memory } = getHeapStatistics();
		return total_physical_size + external_memory;
	},
	shrink() {
		if (!process.features.inspector) return;
		// A session within the process: no port is opened, and it needs no flag as `gc()` does.
		const session = new (process.getBuiltinModule("node:inspector").Session)();
		session.connect();
		session.post("HeapProfiler.collectGarbage", () => setImmediate(() => session.disconnect()));
	},
};

function ownCpuMs(): number {
	const { user, system } = process.cpuUsage();
	return (user + system) / 1000;
}

/** @param isIdle false while others count on this node's quick answers */
export function idleMemory(isIdle: () => boolean, heap = ownHeap, cpuMs = ownCpuMs): Component {
	let timer: NodeJS.Timeout | undefined;
	let spentMs = 0;
	/** Since the last collection. */
	let leastBytes = 0;
	const look = () => {
		const before = spentMs;
		spentMs = cpuMs();
		const sizeBytes = heap.sizeBytes();
		leastBytes = Math.min(leastBytes, sizeBytes);
		if (spentMs - before > IDLE_CPU_SHARE * LOOK_MS || !isIdle()) return;
		if (sizeBytes - leastBytes < MIN_GROWTH_BYTES) return;
		leastBytes = sizeBytes;
		heap.shrink();
	};
	return {
		name: "idle memory",
		async start() {
			spentMs = cpuMs();
			timer = setInterval(look, LOOK_MS).unref();
		},
		stop: async () => clearInterval(timer),
	};
}
