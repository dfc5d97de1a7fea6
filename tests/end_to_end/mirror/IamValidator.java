import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URI;
import java.net.URLDecoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import javax.security.auth.callback.Callback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallback;
import org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredJws;

/**
 * Checks the signature and expiry of MSK's tokens. The directory in the property iam.keys has a file for each key id,
 * with the lines SECRET, SESSION_TOKEN, EXPIRY_MS and PRINCIPAL. Accepted key ids are appended to its file `accepted`.
 * It also takes the unsigned tokens of the tests' OAuth endpoint. The property iam.logins.per.second imitates MSK's limit.
 */
public class IamValidator implements AuthenticateCallbackHandler {
  record Token(String value, long lifetimeMs, String principalName, Set<String> scope, Long startTimeMs)
      implements OAuthBearerToken {}

  static final ArrayDeque<Long> logins = new ArrayDeque<>(); // the times of those in the last second

  @Override
  public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {}

  @Override
  public void close() {}

  @Override
  public void handle(Callback[] callbacks) {
    for (var callback : callbacks) {
      if (!(callback instanceof OAuthBearerValidatorCallback validation)) continue;
      if (!isWithinLimit()) {
        validation.error("Too many connects", null, null);
        continue;
      }
      try {
        var value = validation.tokenValue();
        validation.token(value.contains(".") ? new OAuthBearerUnsecuredJws(value, "sub", "scope") : validate(value));
      } catch (Exception error) {
        validation.error("invalid_token", null, null);
      }
    }
  }

  static synchronized boolean isWithinLimit() {
    int limit = Integer.getInteger("iam.logins.per.second", 0);
    long now = System.nanoTime();
    while (!logins.isEmpty() && now - logins.peek() >= 1_000_000_000) logins.remove();
    return limit == 0 || logins.size() < limit && logins.add(now);
  }

  static Token validate(String value) throws Exception {
    var url = new URI(new String(Base64.getUrlDecoder().decode(value), UTF_8));
    var query = new TreeMap<String, String>();
    for (var pair : url.getRawQuery().split("&")) query.put(pair.split("=")[0], pair.split("=")[1]);
    query.remove("User-Agent");
    var signature = query.remove("X-Amz-Signature");
    var credential = URLDecoder.decode(query.get("X-Amz-Credential"), UTF_8).split("/", 2);
    var keys = Path.of(System.getProperty("iam.keys"));
    var key = Files.readAllLines(keys.resolve(credential[0]));

    var parameters = query.entrySet().stream().map(Object::toString).collect(Collectors.joining("&"));
    var canonical = "GET\n/\n" + parameters + "\nhost:" + url.getHost() + "\n\nhost\n" + sha256("");
    var secret = ("AWS4" + key.get(0)).getBytes(UTF_8);
    for (var part : credential[1].split("/")) secret = hmac(secret, part);
    var date = query.get("X-Amz-Date");
    var expected = hmac(secret, "AWS4-HMAC-SHA256\n" + date + "\n" + credential[1] + "\n" + sha256(canonical));
    var signedAt = OffsetDateTime.parse(date, DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmssX")).toEpochSecond();
    long expiry = Math.min(Long.parseLong(key.get(2)), (signedAt + Long.parseLong(query.get("X-Amz-Expires"))) * 1000);
    if (!HexFormat.of().formatHex(expected).equals(signature) || expiry <= System.currentTimeMillis()
        || !URLDecoder.decode(query.get("X-Amz-Security-Token"), UTF_8).equals(key.get(1))) {
      throw new SecurityException();
    }
    Files.writeString(keys.resolve("accepted"), credential[0] + "\n", StandardOpenOption.APPEND);
    return new Token(value, expiry, key.get(3), Set.of(), null);
  }

  static String sha256(String text) throws Exception {
    return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(text.getBytes(UTF_8)));
  }

  static byte[] hmac(byte[] key, String text) throws Exception {
    var mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(key, "HmacSHA256"));
    return mac.doFinal(text.getBytes(UTF_8));
  }
}
