/** Tells the deviations that change a message from those that only drop, delay or repeat it. */
import type { Envelope } from "#testnet/simulate/machines.ts";
import type { Network } from "../../harness/target.ts";

/**
 * Watches what the machines send. Call it before the sweep adds its own hook.
 * @returns whether a run's traffic has a message that no machine sent
 */
export function watchForgeries<Message>(
	simulation: Network<Message>,
): (traffic: readonly Envelope<Message>[]) => boolean {
	const genuine = new WeakSet<Envelope<Message>>();
	simulation.intercept((envelope) => void genuine.add(envelope));
	return (traffic) => traffic.some((envelope) => !genuine.has(envelope));
}
