import { z } from "zod";

/** The key of a correction that now always applies. Job files and stored jobs may have it. A technique refuses `false`. */
export const retiredSwitch = z.boolean().optional().meta({ deprecated: true });
