/** Shows the sweep one layer of a protocol. The layers below run honestly; their own targets cover them. */
import type { Envelope } from "#testnet/simulate/machines.ts";
import type { Network } from "../../harness/target.ts";

/**
 * @param unwrap the layer's message in a message of the simulation; undefined for one of another layer
 * @param wrap the inverse
 */
export function networkView<Outer, Inner>(
	simulation: Network<Outer>,
	unwrap: (message: Outer) => Inner | undefined,
	wrap: (message: Inner) => Outer,
): Network<Inner> {
	const wrapped = (envelope: Envelope<Inner>) => ({ ...envelope, message: wrap(envelope.message) });
	return {
		get nowMs() {
			return simulation.nowMs;
		},
		at: simulation.at.bind(simulation),
		onThrow: simulation.onThrow.bind(simulation),
		faults: simulation.faults.bind(simulation),
		separatePayloads: simulation.separatePayloads.bind(simulation),
		inject: (envelope) => simulation.inject(wrapped(envelope)),
		transcode(message) {
			const inner = unwrap(simulation.transcode(wrap(message)));
			if (inner === undefined) throw new Error("The message belongs to another layer.");
			return inner;
		},
		intercept: (interceptor) =>
			simulation.intercept((envelope, nowMs) => {
				const message = unwrap(envelope.message);
				return message === undefined ? undefined : interceptor({ ...envelope, message }, nowMs)?.map(wrapped);
			}),
	};
}
