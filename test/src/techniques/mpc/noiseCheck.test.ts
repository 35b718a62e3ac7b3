/** What a private program may open. */
import { expect, it } from "vitest";
import { requireNoised } from "#src/techniques/mpc/noiseCheck.ts";
import { StageCircuit } from "#src/techniques/mpc/stageCircuit.ts";

const stage = (write: (circuit: StageCircuit) => void) => {
	const circuit = new StageCircuit("p127", { parties: 3, contributors: 3, isPrivate: true });
	write(circuit);
	return [circuit.build(), circuit.noisedRegisters] as const;
};

it("opens what has noise, and what follows from it", () => {
	const noised = stage((circuit) => {
		const total = circuit.noised("total", circuit.sumOfInputs("total", 2), 64);
		circuit.output("total", total);
		circuit.output("square", circuit.multiply(total, total));
	});
	expect(() => requireNoised(...noised)).not.toThrow();
});

it("refuses an output without noise, wherever its records come from", () => {
	const bare = stage((circuit) => circuit.output("total", circuit.sumOfInputs("total", 1)));
	expect(() => requireNoised(...bare)).toThrow(/would open "total" without the noise/);
	// A mask hides what is opened on the way, and not what is worked out from it.
	const masked = stage((circuit) => {
		const mask = circuit.masks(1, 20);
		const opened = circuit.open(circuit.add(circuit.sumOfInputs("total", 1), mask));
		circuit.output("unmasked", circuit.subtract(opened, mask));
	});
	expect(() => requireNoised(...masked)).toThrow(/would open "unmasked"/);
});

it("takes one name for noise once, and a sensitivity that is a size", () => {
	expect(() => stage((circuit) => circuit.noised("x", circuit.sumOfInputs("x", 1), 0))).toThrow(
		/sensitivity of 0/,
	);
	expect(() =>
		stage((circuit) => {
			const x = circuit.sumOfInputs("x", 1);
			circuit.noised("x", x, 64);
			circuit.noised("x", x, 64);
		}),
	).toThrow(/noise "x" twice/);
});
