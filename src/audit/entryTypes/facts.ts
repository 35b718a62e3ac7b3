/** Field schemas shared by several entry types. */
import { z } from "zod";

const MAX_LABEL_CHARACTERS = 256;

/**
 * A name, ID or code. It is truncated rather than rejected, so that a long name cannot keep an event out of
 * the log.
 */
export const label = z.string().overwrite((text) => text.slice(0, MAX_LABEL_CHARACTERS));
export const count = z.int().min(0);
/** SHA-256, hex. */
export const digest = z.string().regex(/^[0-9a-f]{64}$/);
/** Plain JSON whose shape is defined by another module. */
export const settings = z.record(z.string(), z.unknown());

/** The cohort, derived columns, label and features, as approvers read them. Absent if none was chosen. */
export const derivation = z.array(z.object({ label: z.string(), value: z.string() })).optional();
