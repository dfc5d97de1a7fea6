import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Properties;
import java.util.Random;

/** Prints seeded random files, one a line, each followed by the keys and values that Java reads or by "malformed". */
public class PropertiesOracle {
    private static final String[] PIECES = {
        "a", "key", "b.c", "n", "t", "r", "f", "u", "0", "=", "=", ":", " ", " ", "\t", "\f", "\n", "\n", "\r", "\r\n",
        "#", "!", "\\", "\\\\", "\\\n", "\\\r\n", "\\\r", "\"", "\u00e9", "\u20ac", "\\u00e9", "\\u003D",
        "\\ud83d\\ude00", "\\u00\\\n 41",
    };

    private static String hex(Object text) {
        return " x" + HexFormat.of().formatHex(text.toString().getBytes(StandardCharsets.UTF_8));
    }

    public static void main(String[] arguments) throws IOException {
        Random random = new Random(1);
        for (int files = Integer.parseInt(arguments[0]); files > 0; files--) {
            StringBuilder file = new StringBuilder();
            for (int size = random.nextInt(40); size > 0; size--) file.append(PIECES[random.nextInt(PIECES.length)]);
            StringBuilder line = new StringBuilder(hex(file));
            try {
                Properties properties = new Properties();
                properties.load(new StringReader(file.toString()));
                properties.forEach((key, value) -> line.append(hex(key)).append(hex(value)));
            } catch (IllegalArgumentException malformed) {
                line.append(" malformed");
            }
            System.out.println(line);
        }
    }
}
