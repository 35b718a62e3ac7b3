import { globSync, readFileSync } from "node:fs";
import { defineConfig } from "vitest/config";

// ONNX Runtime reads this from the process, which a test's thread cannot change.
process.env.ORT_DISABLE_TELEMETRY = "1";

/** Tests that start daemons, sockets or other processes; everything else computes. */
const PROCESS_TESTS = [
	"test/node/**/*.test.ts",
	"test/daemon/**/*.test.ts",
	"test/testnet/**/*.test.ts",
	"test/bench/**/*.test.ts",
	"test/released/store*.test.ts",
	"test/replay/trainers.test.ts",
];

const filesMatching = (pattern: RegExp, files: string[], exclude: string[] = []) =>
	globSync(files, { cwd: import.meta.dirname, exclude }).filter((file) =>
		pattern.test(readFileSync(new URL(file, import.meta.url), "utf8")),
	);

/** Tests that replace modules, or measure memory: nothing that others have loaded may be there. */
const ALONE_TESTS = [
	...filesMatching(/\bvi\.(mock|doMock)\(/, ["test/**/*.test.ts"], PROCESS_TESTS),
	"test/crypto/homomorphic/memory.test.ts",
	"test/src/techniques/psi/lists.test.ts",
];
/** Also those with fake timers, which would catch what the stopped nodes of earlier files still schedule. */
const ALONE_PROCESS_TESTS = filesMatching(/\bvi\.(mock|doMock|useFakeTimers)\(/, PROCESS_TESTS);

/** Computes, in two threads. */
const COMPUTING = {
	setupFiles: ["test/seededProperties.ts"],
	pool: "threads" as const,
	maxWorkers: 2,
	testTimeout: 60_000,
	hookTimeout: 60_000,
	sequence: { groupOrder: 0 },
};

const WITH_PROCESSES = {
	globalSetup: ["scripts/builtPackage.ts"],
	setupFiles: ["test/seededProperties.ts"],
	pool: "forks" as const,
	maxWorkers: 2,
	testTimeout: 120_000,
	hookTimeout: 120_000,
	sequence: { groupOrder: 1 },
};

/**
 * Tuned for two cores. What computes runs first; the files that a thread runs share what they have loaded, which saves a
 * fifth of the work. What starts processes and waits for timers of real protocols runs after it, two files at a time,
 * since half of their time is waiting. Generous limits, no retries: a test that passes at the second try has failed.
 */
export default defineConfig({
	test: {
		projects: [
			{
				test: {
					...COMPUTING,
					name: "unit",
					include: ["test/**/*.test.ts"],
					exclude: [...PROCESS_TESTS, ...ALONE_TESTS],
					isolate: false,
				},
			},
			{ test: { ...COMPUTING, name: "alone", include: ALONE_TESTS } },
			{
				test: {
					...WITH_PROCESSES,
					name: "process",
					include: PROCESS_TESTS,
					exclude: ALONE_PROCESS_TESTS,
					isolate: false,
				},
			},
			{ test: { ...WITH_PROCESSES, name: "process alone", include: ALONE_PROCESS_TESTS } },
		],
	},
});
