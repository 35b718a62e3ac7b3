/** Kinds of facts that entries of several areas have. */
import { z } from "zod";

const MAX_LABEL_CHARACTERS = 256;

/** A name, an id or a code. Cut rather than refused: a long name must not keep what happened out of the log. */
export const label = z.string().overwrite((text) => text.slice(0, MAX_LABEL_CHARACTERS));
export const count = z.int().min(0);
/** SHA-256, hex. */
export const digest = z.string().regex(/^[0-9a-f]{64}$/);
/** Plain JSON whose shape another part owns. */
export const settings = z.record(z.string(), z.unknown());
