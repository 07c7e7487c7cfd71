/** Disables zod's code generation, which the Content-Security-Policy forbids. It is the first module of the bundle. */
import { config } from 'zod';

config({ jitless: true });
