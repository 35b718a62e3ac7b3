/** AES-128 (FIPS 197) and the compression function of SHA-256 (FIPS 180-4) as circuits, and any circuit as Bristol Fashion. */
import {
	type Bit,
	type Bits,
	type BooleanCircuit,
	BooleanCircuitBuilder,
	type Row,
} from "#crypto/mpc/circuits/circuit.ts";
import { add, constant } from "#crypto/mpc/circuits/integers.ts";

type Byte = Bits;

/** One instance. Inputs are the first rows. */
export function circuitOf(
	inputBits: number,
	write: (circuit: BooleanCircuitBuilder, inputs: Bits) => Bits,
): BooleanCircuit {
	const circuit = new BooleanCircuitBuilder();
	const inputs = Array.from({ length: inputBits }, () => circuit.input(1));
	const outputs = write(circuit, inputs).map((bit) => circuit.rowLike(bit, inputs[0] as Row));
	circuit.output("out", outputs);
	return circuit.build();
}

/** @param key and block 16 bytes each, least significant bit first */
export function aes128(circuit: BooleanCircuitBuilder, key: readonly Byte[], block: readonly Byte[]): Byte[] {
	const xor = (a: Byte, b: Byte) => a.map((bit, i) => circuit.xor(bit, b[i] as Bit));
	const double = (a: Byte): Byte => {
		const top = a[7] as Bit;
		return [false, ...a.slice(0, 7)].map((bit, i) => (0x1b & (1 << i) ? circuit.xor(bit, top) : bit));
	};
	const times = (a: Byte, b: Byte): Byte => {
		let [sum, shifted] = [constant(0, 8), a];
		for (const bit of b) {
			sum = xor(
				sum,
				shifted.map((one) => circuit.and(one, bit)),
			);
			shifted = double(shifted);
		}
		return sum;
	};
	/** Squaring only moves bits: no gate is needed to know where to. */
	const square = (a: Byte): Byte => {
		let sum = constant(0, 8);
		for (const [i, bit] of a.entries()) {
			let power = constant(1, 8);
			for (let n = 0; n < 2 * i; n++) power = double(power);
			sum = xor(
				sum,
				power.map((one) => one === true && bit),
			);
		}
		return sum;
	};
	const substitute = (x: Byte): Byte => {
		const x2 = square(x);
		const x3 = times(x, x2);
		const x12 = square(square(x3));
		const x240 = square(square(square(square(times(x3, x12)))));
		const inverse = times(times(x240, x12), x2);
		return inverse.map((_, i) =>
			[0, 4, 5, 6, 7].reduce<Bit>(
				(sum, d) => circuit.xor(sum, inverse[(i + d) % 8] as Bit),
				((0x63 >> i) & 1) === 1,
			),
		);
	};
	let roundKey = [...key];
	let state = block.map((byte, i) => xor(byte, roundKey[i] as Byte));
	let power = constant(1, 8);
	for (let round = 1; round <= 10; round++) {
		const next: Byte[] = [];
		for (let i = 0; i < 16; i++) {
			const before = i < 4 ? substitute(roundKey[12 + ((i + 1) % 4)] as Byte) : (next[i - 4] as Byte);
			next.push(xor(roundKey[i] as Byte, i === 0 ? xor(before, power) : before));
		}
		[roundKey, power] = [next, double(power)];
		const shifted = state.map((_, i) => substitute(state[(i + 4 * (i % 4)) % 16] as Byte));
		const mixed = shifted.map((own, i) => {
			const column = i - (i % 4);
			const [b, c, d] = [1, 2, 3].map((by) => shifted[column + ((i + by) % 4)] as Byte) as [Byte, Byte, Byte];
			return xor(xor(double(xor(own, b)), b), xor(c, d));
		});
		state = (round < 10 ? mixed : shifted).map((byte, i) => xor(byte, roundKey[i] as Byte));
	}
	return state;
}

const PRIMES = Array.from({ length: 320 }, (_, n) => n).filter(
	(n) => n > 1 && !Array.from({ length: n }, (_, i) => i).some((i) => i > 1 && i * i <= n && n % i === 0),
);
/** The first 32 bits of the fraction of a root. */
const fraction = (root: number) => constant(Math.floor((root % 1) * 2 ** 32), 32);

/** The first block of a message. @param words 16 of 32 bits, least significant bit first */
export function sha256Block(circuit: BooleanCircuitBuilder, words: readonly Bits[]): Bits[] {
	const xor = (...all: Bits[]) => all.reduce((a, b) => a.map((bit, i) => circuit.xor(bit, b[i] as Bit)));
	const turned = (a: Bits, by: number) => a.map((_, i) => a[(i + by) % 32] as Bit);
	const shifted = (a: Bits, by: number) => a.map((_, i) => a[i + by] ?? false);
	const sum = (...all: Bits[]) => all.reduce((a, b) => add(circuit, a, b).slice(0, 32));
	const schedule = [...words];
	for (let i = 16; i < 64; i++) {
		const [a, b] = [schedule[i - 15] as Bits, schedule[i - 2] as Bits];
		schedule.push(
			sum(
				schedule[i - 16] as Bits,
				xor(turned(a, 7), turned(a, 18), shifted(a, 3)),
				schedule[i - 7] as Bits,
				xor(turned(b, 17), turned(b, 19), shifted(b, 10)),
			),
		);
	}
	const start = PRIMES.slice(0, 8).map((prime) => fraction(Math.sqrt(prime)));
	let state = start;
	for (let i = 0; i < 64; i++) {
		const [a, b, c, d, e, f, g, h] = state as [Bits, Bits, Bits, Bits, Bits, Bits, Bits, Bits];
		const choice = e.map((bit, n) => circuit.select(bit, f[n] as Bit, g[n] as Bit));
		const majority = a.map((bit, n) =>
			circuit.select(circuit.xor(bit, b[n] as Bit), c[n] as Bit, b[n] as Bit),
		);
		const first = sum(
			h,
			xor(turned(e, 6), turned(e, 11), turned(e, 25)),
			choice,
			fraction(Math.cbrt(PRIMES[i] as number)),
			schedule[i] as Bits,
		);
		const second = sum(xor(turned(a, 2), turned(a, 13), turned(a, 22)), majority);
		state = [sum(first, second), a, b, c, sum(d, first), e, f, g];
	}
	return state.map((word, i) => sum(word, start[i] as Bits));
}

/** @param inputs lengths whose sum are the circuit's first rows */
export function bristolText({ gates, outputs }: BooleanCircuit, inputs: readonly number[]): string {
	const rows = outputs.get("out") as readonly Row[];
	const lines = gates.flatMap((gate, to) => {
		if (gate.op === "xor" || gate.op === "and")
			return [`2 1 ${gate.a} ${gate.b} ${to} ${gate.op.toUpperCase()}`];
		return gate.op === "not" ? [`1 1 ${gate.a} ${to} INV`] : [];
	});
	const copies = rows.map((row, i) => `1 1 ${row} ${gates.length + i} EQW`);
	const sizes = `${lines.length + copies.length} ${gates.length + rows.length}`;
	return [
		sizes,
		`${inputs.length} ${inputs.join(" ")}`,
		`1 ${rows.length}`,
		"",
		...lines,
		...copies,
		"",
	].join("\n");
}
