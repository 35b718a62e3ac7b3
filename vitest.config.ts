/** Test projects. Vitest alone runs any test; scripts/suite selects those of `npm test` and of each shard. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { defineConfig } from "vitest/config";
import { useInstalledPrograms } from "./scripts/suite/programs.ts";
import { PART_NAMES } from "./scripts/suite/shards.ts";
import { SIMULATOR_FLAGS } from "./test/simulator/runtime/command.ts";

useInstalledPrograms();
// ONNX Runtime reads this from the process environment, which a test's thread cannot change.
process.env.ORT_DISABLE_TELEMETRY = "1";
// Every worker thread and process that a test starts would otherwise strip types from the same sources again.
process.env.NODE_COMPILE_CACHE = join(import.meta.dirname, "reports/compiled");

/** Tests that start daemons. The quick run leaves them out. */
const DAEMON_TESTS = [
	"test/daemon/**/!(helm).test.ts",
	"test/external/**/*.test.ts",
	"test/released/store*.test.ts",
	"test/journeys/**/*.test.ts",
	"test/testnet/testnet.test.ts",
	"test/testnet/rehearsal/commands.test.ts",
];

/** Tests that open sockets or start processes, daemons included. All others only compute. */
const PROCESS_TESTS = [
	"test/node/**/*.test.ts",
	"test/daemon/**/*.test.ts",
	"test/external/**/*.test.ts",
	"test/testnet/**/*.test.ts",
	"test/bench/**/*.test.ts",
	"test/released/store*.test.ts",
	"test/journeys/**/*.test.ts",
	"test/replay/trainers.test.ts",
];

/** Tests of whole nodes and commands, which run in the simulator. */
const SIMULATED_TESTS = "test/simulated/**/*.test.ts";

const filesMatching = (pattern: RegExp, files: string[], exclude: string[] = []) =>
	globSync(files, { cwd: import.meta.dirname, exclude }).filter((file) =>
		pattern.test(readFileSync(new URL(file, import.meta.url), "utf8")),
	);

/** Tests that mock modules or measure memory, and so must not see modules that other files have loaded. */
const ISOLATED_TESTS = [
	...filesMatching(/\bvi\.(mock|doMock)\(/, ["test/**/*.test.ts"], PROCESS_TESTS),
	"test/crypto/homomorphic/memory.test.ts",
	"test/src/techniques/psi/lists.test.ts",
];
/** Includes tests with fake timers, which would capture timers left by the stopped nodes of earlier files. */
const ISOLATED_PROCESS_TESTS = [
	...filesMatching(/\bvi\.(mock|doMock|useFakeTimers)\(/, PROCESS_TESTS),
	// libp2p registers each of its metrics once per process, in the first registry that it is given.
	"test/node/network/metrics.test.ts",
	// They list all collections, to which the tests of the store add their own.
	...filesMatching(/\bCOLLECTIONS\b/, PROCESS_TESTS),
];

/** Lets Node.js load the modules itself, which saves about a quarter of the time. Modules then cannot be mocked. */
const NATIVE = { viteModuleRunner: false, nodeLoader: false };

const COMMON = {
	setupFiles: ["test/seededProperties.ts"],
	maxWorkers: 2,
};

const COMPUTING = {
	...COMMON,
	pool: "threads" as const,
	testTimeout: 60_000,
	hookTimeout: 60_000,
	sequence: { groupOrder: 0 },
};

const WITH_PROCESSES = {
	...COMMON,
	globalSetup: ["scripts/builtPackage.ts"],
	alias: [{ find: /^.*\/builtScript\.ts$/, replacement: join(import.meta.dirname, "test/builtWorkers.ts") }],
	pool: "forks" as const,
	testTimeout: 120_000,
	hookTimeout: 120_000,
	sequence: { groupOrder: 1 },
};

/**
 * Tuned for two cores. Tests that only compute run first, and the files of one thread share their loaded modules.
 * Tests that wait for real timers run afterward, so that they do not compete with them for CPU. Timeouts are generous
 * and there are no retries: a test that passes on the second try has failed.
 */
export default defineConfig(({ mode }) => {
	const leftOut = mode === "quick" ? [...DAEMON_TESTS, SIMULATED_TESTS] : [];
	const tags = [
		{ name: "slow", description: "Takes more than about half a second, so the quick run skips it." },
		...PART_NAMES.map((name) => ({
			name,
			description: `Runs in ${name}, wherever the rest of its file does.`,
		})),
	];
	const computing = { ...COMPUTING, tags };
	const withProcesses = { ...WITH_PROCESSES, tags };
	return {
		test: {
			projects: [
				{
					test: {
						...computing,
						name: "unit",
						include: ["test/**/*.test.ts"],
						exclude: [...PROCESS_TESTS, ...ISOLATED_TESTS, SIMULATED_TESTS],
						isolate: false,
						experimental: NATIVE,
					},
				},
				{ test: { ...computing, name: "alone", include: ISOLATED_TESTS } },
				{
					test: {
						...COMMON,
						tags,
						name: "simulated",
						include: [SIMULATED_TESTS],
						exclude: leftOut,
						setupFiles: [...COMMON.setupFiles, "test/clearNodeSelection.ts", "test/simulated/setup.ts"],
						pool: "forks",
						isolate: false,
						// The simulator replaces modules through the hooks of Node.js.
						execArgv: SIMULATOR_FLAGS,
						experimental: NATIVE,
						testTimeout: 120_000,
						hookTimeout: 120_000,
						sequence: { groupOrder: 2 },
					},
				},
				{
					test: {
						...withProcesses,
						name: "process",
						setupFiles: [...COMMON.setupFiles, "test/clearNodeSelection.ts"],
						include: PROCESS_TESTS,
						exclude: [...ISOLATED_PROCESS_TESTS, ...leftOut],
						isolate: false,
					},
				},
				{
					test: {
						...withProcesses,
						name: "process alone",
						include: ISOLATED_PROCESS_TESTS,
						exclude: leftOut,
					},
				},
			],
		},
	};
});
