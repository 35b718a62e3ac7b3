/**
 * Measures one party's CPU time for an inner product under MPC, with all checks. Two parties each contribute
 * a vector.
 */
import assert from "node:assert/strict";
import { FIELDS } from "#crypto/mpc/fields/field.ts";
import { thresholdAmong } from "#crypto/mpc/fields/setKeys.ts";
import { CircuitBuilder } from "#src/techniques/mpc/circuitBuilder.ts";
import { openedFrom } from "#src/techniques/mpc/execution/openings.ts";
import { computeInOneProcess } from "../../computing/partiesInOneProcess.ts";
import { readSetting, say } from "./measurement.ts";

const { parties, products } = readSetting<{ parties: number; products: number }>();
const circuit = new CircuitBuilder("p127", parties);
const [x, y] = [circuit.input(0, "x", products), circuit.input(1, "y", products)];
circuit.output("sum", circuit.sums(circuit.multiply(x, y)));
const numbers = Float64Array.from({ length: products }, (_, i) => i);
const { computed, prepared, cost } = await computeInOneProcess(circuit.build(), [
	{ x: numbers },
	{ y: numbers },
]);

const field = FIELDS.p127;
const sums = computed.map(({ outputs }) => outputs.sum!);
const shares = sums.map(({ hidden }) => hidden);
const [total] = field.toIntegers(
	field.add(sums[0]!.known, openedFrom(field, shares, thresholdAmong(parties))),
);
const expected = numbers.reduce((sum, number) => sum + BigInt(number) ** 2n, 0n);
assert.equal(total, expected);
say("result", { us: ((prepared.cpuSeconds + cost.cpuSeconds) * 1e6) / parties / products });
