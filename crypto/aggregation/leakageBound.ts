/**
 * The minimum length of an update whose projections may be revealed. Each projection is a linear combination of the
 * update's coordinates, and every attempt at a round uses new ones, so enough of them would determine the update.
 */
import { SIGN_PROJECTIONS } from "../masking/signProjection.ts";

/** The number of attempts at a round that may reveal projections. If none of them yields a sum, the round is abandoned. */
export const MAX_VALIDATIONS = 3;
/**
 * A round reveals at most an eighth of an update's dimensions. A lower ratio could reveal all of a coarsely quantized
 * update: a combination of 400 one-bit values carries about six bits.
 */
const COORDINATES_PER_PROJECTION = 8;

/** The projections of each update that `reputation` reveals per attempt: random ones, and one on the last aggregate. */
export const REVEALED_PROJECTIONS = SIGN_PROJECTIONS + 1;

/** The minimum length of an update without noise in a job with `reputation`. */
export const MIN_PROJECTED_COORDINATES = COORDINATES_PER_PROJECTION * MAX_VALIDATIONS * REVEALED_PROJECTIONS;
