/**
 * Screened inputs are kept until it is known whose count, where all of them together take no more than this: small enough
 * for every job to have it beside its model. Coordinators go by it, and so do estimates of what a job takes.
 */
export const KEPT_INPUT_BYTES = 128 * 2 ** 20;
