/**
 * The options of V8 and of glibc's allocator that keep a node's memory flat. Both read them only when a process starts.
 * None of them limits memory.
 */
import { setFlagsFromString } from "node:v8";
import { commandOf } from "./commandLine.mjs";

/** By default, a busy node's young generation grows to over 100 MiB, nearly all of it garbage. */
const YOUNG_GENERATION = "--max-semi-space-size=4";
/** By default, the heap may grow to four times its live objects before it is collected. */
const HEAP_GROWTH = "--heap-growing-percent=50";
/** About what a thread's code takes. A heap that grows to it by halves is collected several times while the code loads. */
const THREAD_HEAP = "--initial-old-space-size=24";
/** By default, V8 collects the whole heap for every 64 MiB of typed arrays, which was 40 % of a large round's CPU time. */
const LARGE_BUFFERS = "--external-memory-accounted-in-global-limit";
/** By default, each thread gets an arena of its own, which keeps what the thread has freed. */
const ARENAS = { MALLOC_ARENA_MAX: "2" };
/** By default, a new vector is mapped 4 KiB at a time, which was a tenth of a large round's CPU time. It needs glibc 2.35. */
const HUGE_PAGES = { GLIBC_TUNABLES: "glibc.malloc.hugetlb=1" };

/** Whether a command may run a node, in this process or in a child that inherits its options. */
function runsNode(args) {
	const { command, options } = commandOf(args);
	return ["setup", "start", "train", "relay"].includes(command) || options.start === true;
}

/** Returns the flags of Node.js and the variables that a command lacks. The operator's own values stand. */
export function missingMemoryOptions(args, { execArgv, env } = process) {
	if (!runsNode(args)) return { flags: [], variables: {} };

	const given = [...execArgv, env.NODE_OPTIONS].join(" ").replaceAll("_", "-");
	const variables = process.platform === "linux" ? Object.entries({ ...ARENAS, ...HUGE_PAGES }) : [];
	return {
		flags: [YOUNG_GENERATION, HEAP_GROWTH, LARGE_BUFFERS].filter(
			(flag) => !given.includes(flag.split("=")[0].slice(1)),
		),
		variables: Object.fromEntries(variables.filter(([name]) => env[name] === undefined)),
	};
}

/**
 * Replaces this process with one that has the missing options. Its id and its standard streams stay the same. A process
 * that was handed another descriptor goes on as it is, because the descriptor would be closed.
 */
export function applyMemoryOptions(args) {
	const { execPath, execArgv, argv, env } = process;
	const { flags, variables } = missingMemoryOptions(args);
	const lacksSome = flags.length + Object.keys(variables).length > 0;
	const hasDescriptor =
		process.channel !== undefined || [...args, ...Object.values(env)].some((text) => /\/fd\/\d/.test(text));
	if (lacksSome && !hasDescriptor)
		process.execve?.(execPath, [execPath, ...flags, ...execArgv, ...argv.slice(1)], { ...env, ...variables });

	// V8 reads the size whenever a thread starts, and would prefer it to the smaller one that the thread asks for.
	if (!execArgv.includes(YOUNG_GENERATION)) return;
	setFlagsFromString("--max-semi-space-size=0");
	setFlagsFromString(THREAD_HEAP);
}
