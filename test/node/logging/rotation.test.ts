import {
	appendFileSync,
	closeSync,
	mkdirSync,
	mkdtempSync,
	openSync,
	readdirSync,
	readFileSync,
	rmSync,
	writeSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { keepRotating, rotateIfFull } from "#node/logging/rotation.ts";
import { MAX_LOG_BYTES } from "#node/trainers/trainerLog.ts";
import { TrainerProcess } from "#node/trainers/trainerProcess.ts";

const ROTATION = { maximumBytes: 4, keptFiles: 2 };
let folder: string;
let path: string;

beforeEach(() => {
	folder = mkdtempSync(join(tmpdir(), "althing-rotation-"));
	path = join(folder, "log");
});
afterEach(() => {
	vi.useRealTimers();
	rmSync(folder, { recursive: true });
});

const files = () =>
	Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), "utf8")]));

it("rotates at the limit under an open descriptor, and keeps the newest files", () => {
	const descriptor = openSync(path, "a");
	for (const text of ["aaaa", "bbb", "b", "cccc", "ddd"]) {
		writeSync(descriptor, text);
		rotateIfFull(path, ROTATION);
	}
	closeSync(descriptor);
	expect(files()).toEqual({ log: "ddd", "log.1": "cccc", "log.2": "bbbb" });
});

it("says what it drops of a flood", () => {
	appendFileSync(path, "123456789");
	rotateIfFull(path, ROTATION);
	expect(files()).toEqual({ log: "", "log.1": "[1 bytes of this log were dropped]\n23456789" });
});

it("leaves the log whole if it cannot be rotated, and reports that once", () => {
	vi.useFakeTimers();
	appendFileSync(path, "aaaa");
	mkdirSync(`${path}.next`);
	const onError = vi.fn();
	const stop = keepRotating(path, ROTATION, onError);
	vi.advanceTimersByTime(10_000);
	expect([onError.mock.calls.length, readFileSync(path, "utf8")]).toEqual([1, "aaaa"]);

	rmSync(`${path}.next`, { recursive: true });
	vi.advanceTimersByTime(2000);
	stop();
	expect(files()).toEqual({ log: "", "log.1": "aaaa" });
});

it("rotates the log of a trainer while it runs", async () => {
	const script = `head -c ${MAX_LOG_BYTES} /dev/zero; until [ -e log.1 ] && [ ! -s log ]; do sleep 0.1; done; echo later`;
	const trainer = new TrainerProcess({ command: ["sh", "-c", script], directory: folder }, folder, path, () =>
		expect.unreachable(),
	);
	const { output } = await (await trainer.start()).ended;
	trainer.stop();
	expect([output, files()["log.1"]?.length]).toEqual(["later\n", MAX_LOG_BYTES]);
});
