/**
 * Moves a process's date and monotonic clock ahead, and fires the timers that they pass. calendar.ts drives it.
 *
 * Import it as `preload.mjs?file=PATH`. The file holds `{ turn, aheadMs, firesTimers }`, and is read at the start and at
 * each SIGUSR2, which a log line on standard error acknowledges.
 */
import { readFileSync, writeSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import promised from "node:timers/promises";
import { getEnvironmentData, isMainThread, setEnvironmentData } from "node:worker_threads";

/**
 * Whether a timer follows the calendar. Those of a minute or more do, and so do the pauses of the node's own loops, which
 * the test would otherwise sit out. Those in between end idle threads, whose restarts would double the test's time.
 * Timers inside Node.js, such as `AbortSignal.timeout`, keep to real time.
 */
const isFollowed = (delayMs) => delayMs >= 60_000 || (delayMs >= 5000 && delayMs <= 10_000);

const file = new URL(import.meta.url).searchParams.get("file");
const readPage = () => JSON.parse(readFileSync(file, "utf8"));

/** How far the date is ahead, shared with all threads. */
const aheadMs = getEnvironmentData(import.meta.url) ?? new Float64Array(new SharedArrayBuffer(8));

/** Each timer that has yet to fire, as `{ dueMs, fire }` by its handle. */
const pending = new Map();

function moveDate() {
	const RealDate = Date;
	const now = () => RealDate.now() + aheadMs[0];
	globalThis.Date = new Proxy(RealDate, {
		get: (_, key) => (key === "now" ? now : RealDate[key]),
		construct: (_, given, kind) => Reflect.construct(RealDate, given.length > 0 ? given : [now()], kind),
	});
}

function moveMonotonicClock() {
	const [realNow, aheadAtStartMs] = [performance.now.bind(performance), aheadMs[0]];
	performance.now = () => realNow() + (aheadMs[0] - aheadAtStartMs);
}

/** Wraps `setTimeout` or `setInterval`. The real timer stays, and fires if real time gets there first. */
function followed(setReal, repeats) {
	const set = (callback, delayMs, ...args) => {
		if (!isFollowed(delayMs)) return setReal(callback, delayMs, ...args);

		const arm = () => pending.set(timer, { dueMs: performance.now() + delayMs, fire });
		const fire = () => {
			if (!pending.delete(timer)) return;
			if (repeats) arm();
			else timer.unref();
			callback.apply(timer, args);
		};
		const timer = setReal(fire, delayMs);
		const refresh = timer.refresh.bind(timer);
		timer.refresh = () => arm() && refresh();
		arm();
		return timer;
	};
	return Object.defineProperties(set, Object.getOwnPropertyDescriptors(setReal));
}

function followTimers() {
	globalThis.setTimeout = followed(setTimeout, false);
	globalThis.setInterval = followed(setInterval, true);
	for (const name of ["clearTimeout", "clearInterval"]) {
		const clear = globalThis[name];
		globalThis[name] = (timer) => {
			pending.delete(timer);
			clear(timer);
		};
	}

	const sleep = promised.setTimeout;
	promised.setTimeout = (delayMs, value, options = {}) => {
		if (!isFollowed(delayMs)) return sleep(delayMs, value, options);

		const passed = new AbortController();
		const signal = AbortSignal.any([passed.signal, options.signal ?? passed.signal]);
		pending.set(passed, { dueMs: performance.now() + delayMs, fire: () => passed.abort() });
		return sleep(delayMs, value, { ...options, signal })
			.catch((error) => (passed.signal.aborted ? value : Promise.reject(error)))
			.finally(() => pending.delete(passed));
	};
	syncBuiltinESMExports();
}

/** An interval fires once, however many of its periods have passed. */
function firePassedTimers() {
	const nowMs = performance.now();
	const passed = [...pending.values()].filter(({ dueMs }) => dueMs <= nowMs);
	for (const { fire } of passed.sort((a, b) => a.dueMs - b.dueMs)) fire();
}

function turnPage() {
	const { turn, aheadMs: nextMs, firesTimers } = readPage();
	aheadMs[0] = nextMs;
	if (firesTimers) firePassedTimers();
	writeSync(2, `${JSON.stringify({ msg: "calendar", turn })}\n`);
}

moveDate();
if (isMainThread) {
	aheadMs[0] = readPage().aheadMs;
	setEnvironmentData(import.meta.url, aheadMs);
	moveMonotonicClock();
	followTimers();
	process.on("SIGUSR2", turnPage);
}
