/** One aggregation of the `secagg` benchmark, which checks every participant's sum. */
import { secagg } from "../../aggregation/secagg.ts";
import { defaultsOf, readSetting, say } from "./measurement.ts";

const { participants, parameters, bits } =
	readSetting<Record<"participants" | "parameters" | "bits", number>>();
const tables = await secagg.run({
	...defaultsOf(secagg),
	participants: [participants],
	parameters: [parameters],
	bits: [bits],
	dropout: [0],
});
const { aloneSeconds, coordinatorCpuSeconds, wallSeconds, maskedNeighbours } = Object.assign(
	{},
	...tables.map(({ rows }) => rows[0]),
);
say("result", {
	participant: aloneSeconds,
	coordinator: coordinatorCpuSeconds,
	all: coordinatorCpuSeconds + (participants - 1) * aloneSeconds,
	elapsed: wallSeconds,
	neighbours: maskedNeighbours,
});
