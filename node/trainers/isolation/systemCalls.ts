/**
 * The filter on the system calls of isolated code, for bubblewrap's `--seccomp`. It denies what namespaces leave shared.
 * See seccomp(2) for the program's form, and the kernel's unistd.h for the numbers.
 */
import { constants } from "node:os";

/**
 * With the first two denied calls, the code could change bubblewrap's first process, and so outlive the node. The next
 * three reach the keyrings of the node's session, and the last opens sockets without `socket`.
 */
const ARCHITECTURES = {
	x64: {
		audit: 0xc000003e,
		socket: 41,
		denied: {
			ptrace: 101,
			process_vm_writev: 311,
			add_key: 248,
			request_key: 249,
			keyctl: 250,
			io_uring_setup: 425,
		},
	},
	arm64: {
		audit: 0xc00000b7,
		socket: 198,
		denied: {
			ptrace: 117,
			process_vm_writev: 271,
			add_key: 217,
			request_key: 218,
			keyctl: 219,
			io_uring_setup: 425,
		},
	},
};
/** The families that a network namespace confines. AF_VSOCK, for one, reaches a virtual machine's host. */
const SOCKET_FAMILIES = { AF_UNIX: 1, AF_INET: 2, AF_INET6: 10, AF_NETLINK: 16 };
/** From here on, x64 has the same calls again for the x32 ABI. */
const FIRST_X32_CALL = 0x40000000;

/** Offsets in `struct seccomp_data`. */
const FIELD = { call: 0, architecture: 4, firstArgument: 16 };
const [LOAD, IF_EQUAL, IF_AT_LEAST, RETURN] = [0x20, 0x15, 0x35, 0x06];
const [ALLOW, DENY] = [0x7fff0000, 0x00050000 | constants.errno.EPERM];

/** `struct sock_filter`: an operation, how many instructions to skip if it is true and if it is false, and its operand. */
type Instruction = readonly [number, number, number, number];

/** Returns the compiled filter, or undefined if there is none for this processor. */
export function systemCallFilter(): Uint8Array | undefined {
	if (process.arch !== "x64" && process.arch !== "arm64") return undefined;
	const { audit, socket, denied } = ARCHITECTURES[process.arch];

	const program: Instruction[] = [
		[LOAD, 0, 0, FIELD.architecture],
		...returnUnless(audit, DENY),
		[LOAD, 0, 0, FIELD.call],
		...returnIf(IF_AT_LEAST, FIRST_X32_CALL, DENY),
		...Object.values(denied).flatMap((call) => returnIf(IF_EQUAL, call, DENY)),
		...returnUnless(socket, ALLOW),
		[LOAD, 0, 0, FIELD.firstArgument],
		...Object.values(SOCKET_FAMILIES).flatMap((family) => returnIf(IF_EQUAL, family, ALLOW)),
		[RETURN, 0, 0, DENY],
	];
	// Both processors are little-endian.
	const words = program.flatMap(([code, ifTrue, ifFalse, operand]) => [
		code | (ifTrue << 16) | (ifFalse << 24),
		operand,
	]);
	return new Uint8Array(Uint32Array.from(words).buffer);
}

function returnIf(test: number, value: number, verdict: number): Instruction[] {
	return [
		[test, 0, 1, value],
		[RETURN, 0, 0, verdict],
	];
}

function returnUnless(value: number, verdict: number): Instruction[] {
	return [
		[IF_EQUAL, 1, 0, value],
		[RETURN, 0, 0, verdict],
	];
}
