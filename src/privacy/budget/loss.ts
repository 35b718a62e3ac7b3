/**
 * Privacy loss as the ledger sums it: an RDP curve plus the slack charged directly to delta. Sums are updated
 * in place, because each charge updates one for every account above it. All arithmetic rounds up, so a sum
 * never understates the loss.
 */
import { RDP_ORDERS, type RdpCurve } from "../accounting/rdp.ts";

export interface Loss {
	readonly curve: RdpCurve;
	/** The slack charged directly to delta, such as a sampler's distance from its ideal distribution. */
	readonly slackDelta: number;
}

/** Exceeds the relative rounding error of one subtraction and one addition. */
const UP = 1 + 2 ** -51;

/** A mutable sum of losses. */
export class LossSum implements Loss {
	readonly curve: RdpCurve;
	slackDelta: number;

	/** @param from the initial loss, which is copied; defaults to zero */
	constructor(from?: Loss) {
		this.curve = from === undefined ? new Float64Array(RDP_ORDERS.length) : new Float64Array(from.curve);
		this.slackDelta = from?.slackDelta ?? 0;
	}

	/** Adds `count` copies of `loss`, for sequential composition. */
	add(loss: Loss, count = 1): void {
		const { curve } = this;
		const factor = count === 1 ? 1 : count * UP;
		for (let i = 0; i < curve.length; i++) curve[i] = plus(curve[i]!, loss.curve[i]! * factor);
		this.slackDelta = plus(this.slackDelta, loss.slackDelta * factor);
	}

	/**
	 * Takes the pointwise maximum with `loss`, for parallel composition.
	 * @param growth receives the increase
	 */
	raise(loss: Loss, growth: LossSum): void {
		const { curve } = this;
		for (let i = 0; i < curve.length; i++) {
			growth.curve[i] = difference(loss.curve[i]!, curve[i]!);
			curve[i] = Math.max(curve[i]!, loss.curve[i]!);
		}
		growth.slackDelta = difference(loss.slackDelta, this.slackDelta);
		this.slackDelta = Math.max(this.slackDelta, loss.slackDelta);
	}
}

/** Whether a loss is at least another one at every order, and in its slack. */
export function covers(one: Loss, other: Loss): boolean {
	for (let i = 0; i < one.curve.length; i++) if (!(one.curve[i]! >= other.curve[i]!)) return false;
	return one.slackDelta >= other.slackDelta;
}

function plus(a: number, b: number): number {
	return a === 0 ? b : b === 0 ? a : (a + b) * UP;
}

/** Returns the amount by which `to` exceeds `from`, or 0. An infinite value does not grow. */
function difference(to: number, from: number): number {
	return to > from ? to - from : 0;
}
