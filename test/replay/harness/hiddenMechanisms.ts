/**
 * Two techniques add noise to values that no single party holds, so their code has no call to record. These adapters
 * declare the equivalent mechanism to the recorder.
 */

import { runMechanism } from "#src/privacy/mechanisms/recording.ts";
import type { Circuit, Register } from "#src/techniques/mpc/circuit.ts";
import { writeStage } from "#src/techniques/mpc/plan.ts";
import { NOISE } from "#src/techniques/mpc/stageCircuit.ts";
import { mpcWorkerTasks } from "#src/techniques/mpc/workerTasks.ts";
import type { CountNoise } from "#src/techniques/psi/countNoise.ts";
import { IndexSet } from "#src/techniques/psi/lists/indexSet.ts";
import { stepsOf } from "#src/techniques/psi/specification.ts";
import { psiWorkerTasks } from "#src/techniques/psi/workerTasks.ts";

/** The one mechanism whose input depends on another node's records. */
export const INTERSECTION_SIZE = "intersection size";

type Inputs = Readonly<Record<string, Float64Array>>;

/** MPC and homomorphic sums: a party's share of the noise is added to its own part of a linear function of all inputs. */
function declareCircuitNoise(): void {
	const { contribute } = mpcWorkerTasks;
	mpcWorkerTasks.contribute = async (job, task) => {
		const inputs = { ...(await contribute(job, task)).result };
		const shares = job.plan.stage.noise;
		if (shares.length === 0) return { result: inputs };
		const { circuit, noised } = writeStage(job.spec, job.plan);
		for (const [index, { name, sensitivity, sigmaLocal }] of shares.entries()) {
			const own = ownPart(circuit, [...noised][index]!, inputs);
			const output = runMechanism(
				{ name, sensitivity, norm: "l2", parameter: sigmaLocal, isShare: true },
				() => own,
				() => own.map((value, i) => value + inputs[NOISE + name]![i]!),
			);
			inputs[NOISE + name] = output.map((value, i) => value - own[i]!);
		}
		return { result: inputs };
	};
}

/** A register's value if the first party had these inputs, and all other inputs and the noise were zero. */
function ownPart(circuit: Circuit, register: Register, inputs: Inputs): Float64Array {
	const instruction = circuit.instructions[register]!;
	const zeros = new Float64Array(circuit.lengths[register]!);
	const of = (from: Register) => ownPart(circuit, from, inputs);
	switch (instruction.op) {
		case "input":
			return instruction.party === 0 && !instruction.name.startsWith(NOISE)
				? inputs[instruction.name]!
				: zeros;
		case "constant":
			return zeros;
		case "combine":
			return instruction.terms.reduce((sum, { from, factor }) => {
				const term = of(from);
				return sum.map((value, i) => value + Number(factor) * term[i]!);
			}, zeros);
		case "gather": {
			const from = of(instruction.from);
			return Float64Array.from(instruction.places, (place) => from[place]!);
		}
		case "join":
			return Float64Array.from(instruction.parts.flatMap((part) => [...of(part)]));
		case "sums": {
			for (const [i, value] of of(instruction.from).entries())
				zeros[Math.floor(i / instruction.group)]! += value;
			return zeros;
		}
		default:
			throw new Error(`The audit cannot follow "${instruction.op}" into a noised vector.`);
	}
}

/** PSI: the recipient counts the matches, dummies included. Both runs draw the same dummies, so the count is the input. */
function declareCountNoise(): void {
	const { match } = psiWorkerTasks;
	psiWorkerTasks.match = async (job, task) => {
		const { result: matches } = await match(job, task);
		if (job.spec.privacy.mechanism === "none") return { result: matches };
		const { sigma } = job.plan as CountNoise;
		return {
			result: runMechanism(
				{ name: INTERSECTION_SIZE, sensitivity: stepsOf(job.spec), norm: "l2", parameter: sigma },
				() => [new IndexSet(matches).count],
				() => matches,
			),
		};
	};
}

export function declareHiddenMechanisms(): void {
	declareCircuitNoise();
	declareCountNoise();
}
